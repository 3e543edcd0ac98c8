package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/host"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/p2p/muxer/yamux"
	"github.com/libp2p/go-libp2p/p2p/security/noise"
	"github.com/libp2p/go-libp2p/p2p/transport/tcp"
)

const (
	attemptTimeout  = 3 * time.Second // for a dial or a read, so that a member that hangs leaves time for the others
	refreshInterval = 5 * time.Second // between two lists of members, and between two dials of a leader that is out of reach
)

// ErrUnknownOutcome marks a write that may have happened, and may still happen. After any other error, it had no effect.
var ErrUnknownOutcome = errors.New("the outcome of the write is unknown")

// Client reads and writes the keys of one namespace. It is not safe for concurrent use.
type Client struct {
	host        host.Host
	namespace   string
	secret      []byte
	timeout     time.Duration
	group       group
	stream      *stream
	member      peer.ID // the peer of the stream, or the one that was tried last
	refreshed   time.Time
	unreachable map[peer.ID]time.Time // when the dial of a leader failed
}

// NewClient needs at least one member. The secret is nil for a namespace without a key. The timeout applies to each request.
func NewClient(members []peer.AddrInfo, namespace string, secret []byte, timeout time.Duration) (*Client, error) {
	// go-libp2p has no bootstrap peers, DHT or port mapping unless it is given them.
	h, err := libp2p.New(libp2p.NoListenAddrs, libp2p.DisableRelay(), libp2p.DisableMetrics(),
		libp2p.Transport(tcp.NewTCPTransport), libp2p.Security(noise.ID, noise.New), libp2p.Muxer(yamux.ID, yamux.DefaultTransport))
	if err != nil {
		return nil, err
	}
	return &Client{
		host: h, namespace: namespace, secret: secret, timeout: timeout, group: group{given: members}, unreachable: map[peer.ID]time.Time{},
	}, nil
}

func (c *Client) Close() error { return c.host.Close() }

// Set returns the revision of the write.
func (c *Client) Set(ctx context.Context, key, value []byte) (uint64, error) {
	return c.write(ctx, setAction(key, value))
}

// Delete returns the revision of the write. It also succeeds if the key does not exist.
func (c *Client) Delete(ctx context.Context, key []byte) (uint64, error) {
	return c.write(ctx, deleteAction(key))
}

// Get sees every write that was acknowledged before it began.
func (c *Client) Get(ctx context.Context, key []byte) (value []byte, found bool, err error) {
	got, err := c.do(ctx, getAction(key))
	return got.bytes[gotValue], got.uints[gotFound] != 0, err
}

// Keys returns the keys with a prefix, in order. Each page of 1,000 keys is a read of its own.
func (c *Client) Keys(ctx context.Context, prefix []byte) (keys [][]byte, err error) {
	from, to := prefixRange(prefix)
	for {
		page, err := c.do(ctx, keysAction(from, to, 1000))
		if err != nil {
			return nil, err
		}
		for _, row := range page.messages[rowsRows] {
			keys = append(keys, row.bytes[rowKey])
		}
		if page.uints[rowsMore] == 0 {
			return keys, nil
		}
		if len(page.messages[rowsRows]) == 0 {
			return nil, errors.New("the member sent an empty page that is not the last one")
		}
		from = slices.Concat(keys[len(keys)-1], []byte{0})
	}
}

func (c *Client) write(ctx context.Context, a action) (uint64, error) {
	proposed, err := c.do(ctx, a)
	if err != nil {
		return 0, err
	}
	return revisionOf(proposed.bytes[proposedResult])
}

// do returns the result of an action. It retries as long as that is safe and can help.
func (c *Client) do(ctx context.Context, a action) (decoded, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	keyErrors := 0
	for pause := 5 * time.Millisecond; ; pause = min(2*pause, 250*time.Millisecond) {
		result, sent, err := c.attempt(ctx, a)
		if err == nil {
			return result, nil
		}
		failure := &Failure{}
		errors.As(err, &failure)
		refused, final := classify(failure)
		if failure.Name == "EncryptionKeyError" {
			keyErrors++
		}
		if final || keyErrors == 3 {
			return decoded{}, err
		}
		if failure.Name != "BusyError" {
			c.leave()
			c.group.hint(failure.Leader)
		}
		if sent && !refused && a.field == requestPropose {
			return decoded{}, fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return decoded{}, fmt.Errorf("no member served the request in time. The last attempt failed with: %w", err)
		}
	}
}

// classify tells whether a request certainly had no effect, and whether a retry is useless.
func classify(f *Failure) (refused, final bool) {
	switch f.Name {
	case "NotLeaderError", "NoLeaderError", "UnavailableError", "ClosedError", "ForeignClusterError", "EncryptionKeyError":
		return true, false
	case "BusyError":
		return true, strings.HasPrefix(f.Message, "Short of disk space: ")
	case "UnknownNamespaceError":
		return true, strings.HasPrefix(f.Message, "NamespaceDeletedError: ")
	case "InvalidArgumentError", "TooLargeError", "NotAuthorizedError":
		return true, true
	}
	return false, false
}

func (c *Client) attempt(ctx context.Context, a action) (result decoded, sent bool, err error) {
	if err := c.connect(ctx); err != nil {
		return decoded{}, false, err
	}
	c.followLeader(ctx)
	if err := errors.Join(ctx.Err(), context.Cause(c.stream.alive)); err != nil {
		return decoded{}, false, err
	}
	if a.field != requestPropose { // A write has only one attempt that is not refused, so it gets all the time.
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, attemptTimeout)
		defer cancel()
	}
	response, err := c.stream.request(ctx, c.group.clusterID, a)
	c.group.hint(string(response.bytes[responseLeader]))
	result, _ = response.message(a.resultField)
	return result, true, err
}

// connect makes sure that the client has a stream to a member, and a recent list of the members.
func (c *Client) connect(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	if c.stream == nil || c.stream.alive.Err() != nil {
		if c.group.leader != "" && c.group.leader != c.member {
			c.member = c.group.leader
		} else {
			c.member = c.group.after(c.member)
		}
		if c.stream, err = c.open(ctx, c.member); err != nil {
			return err
		}
		c.refreshed = time.Time{}
	}
	if time.Since(c.refreshed) < refreshInterval {
		return nil
	}
	response, err := c.stream.request(ctx, c.group.clusterID, exchangePeersAction)
	if err != nil {
		return err
	}
	c.refreshed = time.Now()
	list, _ := response.message(responsePeers)
	return c.group.learn(list)
}

// followLeader moves to the leader, which saves a round trip. If that fails, the follower goes on forwarding the requests.
func (c *Client) followLeader(ctx context.Context) {
	leader := c.group.leader
	if leader == "" || leader == c.member || time.Since(c.unreachable[leader]) < refreshInterval {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	next, err := c.open(ctx, leader)
	if err != nil {
		c.unreachable[leader] = time.Now()
		return
	}
	c.leave()
	c.stream, c.member = next, leader
}

func (c *Client) open(ctx context.Context, id peer.ID) (*stream, error) {
	c.host.Peerstore().ClearAddrs(id)
	// Without this, go-libp2p would not dial an address for 5 s after a failure.
	ctx = network.WithForceDirectDial(ctx, "the client pauses between its attempts")
	if err := c.host.Connect(ctx, c.group.addresses(id)); err != nil {
		return nil, err
	}
	raw, err := c.host.NewStream(network.WithNoDial(ctx, "connected"), id, "/raft/v1")
	if err != nil {
		return nil, err
	}
	return newStream(ctx, raw, c.namespace, c.secret)
}

// leave ends the stream, so that the next attempt goes to another member.
func (c *Client) leave() {
	if c.stream != nil {
		c.stream.end(errors.New("the client has left this member"))
	}
}
