// Command go-relay is a circuit relay of go-libp2p that knows nothing of raftmesh. It dials no other node.
//
// It prints its address when it is ready, and then a line for each circuit. It ends with its standard input.
package main

import (
	"flag"
	"fmt"
	"io"
	"log"
	"os"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/p2p/protocol/circuitv2/relay"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
)

type circuitPrinter struct{ relay.MetricsTracer }

func (circuitPrinter) ConnectionOpened() { fmt.Println("circuit") }

func main() {
	listen := flag.String("listen", "/ip4/127.0.0.1/tcp/0", "multiaddr to listen on")
	limited := flag.Bool("limited", false, "keep the default limits of a circuit: two minutes and 128 KiB")
	flag.Parse()

	host, err := libp2p.New(libp2p.ListenAddrStrings(*listen), libp2p.Transport(tcp.NewTCPTransport))
	if err != nil {
		log.Fatal(err)
	}
	defer host.Close()

	options := []relay.Option{relay.WithMetricsTracer(circuitPrinter{relay.NewMetricsTracer()})}
	if !*limited {
		options = append(options, relay.WithInfiniteLimits())
	}
	if _, err := relay.New(host, options...); err != nil {
		log.Fatal(err)
	}

	fmt.Printf("%s/p2p/%s\n", host.Addrs()[0], host.ID())
	if _, err := io.Copy(io.Discard, os.Stdin); err != nil {
		log.Fatal(err)
	}
}
