package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
)

const maxFrame = 8 << 20

// stream carries the requests to one member, one at a time.
type stream struct {
	raw       network.Stream
	member    peer.ID
	namespace string
	out, in   *boxes // nil without a key
	lastID    uint64
	frames    chan decoded
	alive     context.Context // its cause tells why the stream has ended
	end       context.CancelCauseFunc
}

// newStream exchanges the hellos and derives the keys. It resets the raw stream if that fails.
func newStream(ctx context.Context, raw network.Stream, namespace string, secret []byte) (*stream, error) {
	s := &stream{raw: raw, member: raw.Conn().RemotePeer(), namespace: namespace, frames: make(chan decoded)}
	s.alive, s.end = context.WithCancelCause(context.Background())
	context.AfterFunc(s.alive, func() { raw.Reset() })
	// Reading all the time shows that a member is gone before a write is sent to it, whose outcome would be unknown.
	go func() { s.end(s.read()) }()
	if err := s.greet(ctx, secret); err != nil {
		s.end(err)
		return nil, err
	}
	return s, nil
}

func (s *stream) greet(ctx context.Context, secret []byte) error {
	salt := make([]byte, 32)
	rand.Read(salt)
	if err := s.send(ctx, helloFrame(salt)); err != nil {
		return err
	}
	frame, err := s.receive(ctx)
	if err != nil {
		return err
	}
	hello, _ := frame.message(frameHello)
	if major := hello.uints[helloMajor]; major != 1 {
		return fmt.Errorf("the member has version %d of the protocol, and this client has version 1", major)
	}
	if secret == nil {
		return nil
	}
	if len(hello.bytes[helloSalt]) != 32 {
		return errors.New("the member sent no salt, so it cannot use a key")
	}
	salts, self := slices.Concat(salt, hello.bytes[helloSalt]), s.raw.Conn().LocalPeer()
	if s.out, err = newBoxes(secret, salts, s.namespace, self, s.member, "opener to acceptor"); err != nil {
		return err
	}
	s.in, err = newBoxes(secret, salts, s.namespace, self, s.member, "acceptor to opener")
	return err
}

// request sends an action and returns the response. The context must have a deadline.
func (s *stream) request(ctx context.Context, clusterID []byte, a action) (decoded, error) {
	s.lastID++
	deadline, _ := ctx.Deadline()
	// The member gets less time than the client waits, so that its error can arrive.
	frame := requestFrame(s.lastID, s.namespace, time.Until(deadline)*9/10, clusterID, a)
	if s.out != nil {
		frame = s.out.seal(frame)
	}
	if len(frame) > maxFrame {
		return decoded{}, &Failure{Name: "TooLargeError", Message: "the request has more than 8 MiB"}
	}
	if err := s.send(ctx, frame); err != nil {
		return decoded{}, err
	}
	for {
		responses, err := s.receiveResponses(ctx)
		if err != nil {
			return decoded{}, err
		}
		for _, response := range responses {
			if response.uints[responseID] != s.lastID {
				continue
			}
			if failure, failed := response.message(responseFailure); failed {
				return decoded{}, failureOf(failure)
			}
			if _, found := response.message(a.resultField); !found {
				return decoded{}, errors.New("the response has no result")
			}
			return response, nil
		}
	}
}

// receiveResponses returns the responses of the next frame. With a key, only those in boxes count.
func (s *stream) receiveResponses(ctx context.Context) (responses []decoded, err error) {
	frame, err := s.receive(ctx)
	if err != nil || s.in == nil {
		return frame.messages[frameResponses], err
	}
	sealed, _ := frame.message(frameSealed)
	for _, refusal := range sealed.messages[sealedRefusals] {
		if failure, _ := refusal.message(refusalFailure); s.out.isLast(refusal) {
			return nil, failureOf(failure)
		}
	}
	for _, box := range sealed.messages[sealedBoxes] {
		inner, err := s.in.open(box)
		if err != nil {
			return nil, err
		}
		responses = append(responses, inner.messages[frameResponses]...)
	}
	return responses, nil
}

func (s *stream) send(ctx context.Context, frame encoded) error {
	defer context.AfterFunc(ctx, func() { s.end(ctx.Err()) })()
	_, err := s.raw.Write(withLength(frame))
	return err
}

func (s *stream) receive(ctx context.Context) (decoded, error) {
	select {
	case frame := <-s.frames:
		return frame, nil
	case <-s.alive.Done():
		return decoded{}, fmt.Errorf("the stream has ended: %w", context.Cause(s.alive))
	case <-ctx.Done():
		return decoded{}, fmt.Errorf("no response: %w", ctx.Err())
	}
}

// read passes frames to receive until the stream ends.
func (s *stream) read() error {
	input := bufio.NewReader(s.raw)
	for {
		frame, err := readFrame(input)
		if err != nil {
			return err
		}
		select {
		case s.frames <- frame:
		case <-s.alive.Done():
			return nil
		}
	}
}

func withLength(frame encoded) []byte {
	return append(binary.AppendUvarint(nil, uint64(len(frame))), frame...)
}

// readFrame returns the next frame that is not empty.
func readFrame(input *bufio.Reader) (frame decoded, err error) {
	var size uint64
	for size == 0 {
		if size, err = binary.ReadUvarint(input); err != nil {
			return frame, err
		}
	}
	if size > maxFrame {
		return frame, fmt.Errorf("the member sent a frame of %d bytes, which is over the limit", size)
	}
	data := make([]byte, size)
	if _, err = io.ReadFull(input, data); err != nil {
		return frame, err
	}
	return decode(data, frameSchema)
}
