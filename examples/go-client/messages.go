package main

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/record"
	"google.golang.org/protobuf/encoding/protowire"
)

// Field numbers of command.proto, with one line for each message.
const (
	frameRequests, frameResponses, frameHello, frameSealed         = 1, 2, 4, 5
	helloMajor, helloMinor, helloSalt                              = 1, 2, 3
	sealedBoxes, sealedRefusals                                    = 1, 2
	boxNamespace, boxKeyID, boxSequence, boxSealed, refusalFailure = 1, 2, 3, 4, 4 // SealedCommands and BoxRefusal
	requestID, requestNamespace, requestTimeout, requestClusterID  = 1, 2, 4, 6
	requestPropose, requestGet, requestScan, requestExchangePeers  = 10, 11, 12, 19
	responseID, responseFailure, responseLeader                    = 1, 2, 3
	responseProposed, responseGot, responseRows, responsePeers     = 10, 11, 12, 17
	failureName, failureMessage, failureLeader                     = 1, 2, 3
	proposeCommand, proposeKV, proposedResult                      = 1, 2, 2 // Propose and Proposed
	getKey, gotFound, gotValue                                     = 1, 1, 2 // Get and Got
	scanFrom, scanTo, scanLimit, scanKeysOnly                      = 1, 2, 3, 4
	rowsRows, rowsMore, rowKey                                     = 1, 2, 1 // RowList and Row
	peersPeers, peersClusterID, peersLeader, peersConfiguration    = 1, 2, 3, 4
	infoPeer, infoRecord, infoMember                               = 1, 4, 5
)

var frameSchema = schema{
	frameHello:  {},
	frameSealed: {sealedBoxes: {}, sealedRefusals: {refusalFailure: {}}},
	frameResponses: {
		responseFailure: {}, responseProposed: {}, responseGot: {}, responseRows: {rowsRows: {}}, responsePeers: {peersPeers: {}},
	},
}

// action is the part of a request that says what to do.
type action struct {
	field, resultField protowire.Number
	body               encoded
}

var exchangePeersAction = action{requestExchangePeers, responsePeers, nil}

func setAction(key, value []byte) action {
	return proposeAction(slices.Concat(binary.AppendUvarint([]byte{1}, uint64(len(key))), key, value))
}

func deleteAction(key []byte) action {
	return proposeAction(slices.Concat([]byte{2}, key))
}

func proposeAction(command []byte) action {
	return action{requestPropose, responseProposed, encoded{}.bytes(proposeCommand, command).uint(proposeKV, 1)}
}

// getAction leaves out the consistency. The default is linearizable, so the member runs a barrier before it reads.
func getAction(key []byte) action {
	return action{requestGet, responseGot, encoded{}.bytes(getKey, key)}
}

// keysAction asks for one page. If `to` is nil, the range has no end.
func keysAction(from, to []byte, limit uint32) action {
	scan := encoded{}.bytes(scanFrom, from)
	if to != nil {
		scan = scan.bytes(scanTo, to)
	}
	return action{requestScan, responseRows, scan.uint(scanLimit, uint64(limit)).uint(scanKeysOnly, 1)}
}

func prefixRange(prefix []byte) (from, to []byte) {
	if len(prefix) == 0 {
		return []byte{1}, nil // The keys that begin with a zero byte belong to raftmesh.
	}
	for i, last := range slices.Backward(prefix) {
		if last != 0xff {
			return prefix, append(bytes.Clone(prefix[:i]), last+1)
		}
	}
	return prefix, nil
}

func helloFrame(salt []byte) encoded {
	return encoded{}.bytes(frameHello, encoded{}.uint(helloMajor, 1).uint(helloMinor, 4).bytes(helloSalt, salt))
}

func requestFrame(id uint64, namespace string, timeout time.Duration, clusterID []byte, a action) encoded {
	request := encoded{}.uint(requestID, id).bytes(requestNamespace, []byte(namespace))
	request = request.uint(requestTimeout, uint64(min(max(timeout, time.Millisecond), 10*time.Minute).Milliseconds()))
	if clusterID != nil {
		request = request.bytes(requestClusterID, clusterID)
	}
	return encoded{}.bytes(frameRequests, request.bytes(a.field, a.body))
}

// Failure is an error that a member has reported. Name is the name of an error class, such as "NotLeaderError".
type Failure struct{ Name, Message, Leader string }

func (f *Failure) Error() string { return f.Name + ": " + f.Message }

func failureOf(d decoded) *Failure {
	return &Failure{string(d.bytes[failureName]), string(d.bytes[failureMessage]), string(d.bytes[failureLeader])}
}

// revisionOf reads the result of a write, which can be a refusal although the response has no failure.
func revisionOf(result []byte) (uint64, error) {
	switch {
	case len(result) == 9 && result[0] == 0:
		return binary.BigEndian.Uint64(result[1:]), nil
	case len(result) >= 2 && result[0] == 1:
		return 0, fmt.Errorf("the group refused the write for reason %d", result[1])
	}
	return 0, fmt.Errorf("%w: cannot read its result %x", ErrUnknownOutcome, result)
}

// verifiedRecord returns the addresses in a signed envelope, or nil unless this peer has signed them for itself.
func verifiedRecord(id peer.ID, data []byte) *peer.PeerRecord {
	envelope, content, err := record.ConsumeEnvelope(data, peer.PeerRecordEnvelopeDomain)
	if found, ok := content.(*peer.PeerRecord); err == nil && ok && found.PeerID == id && id.MatchesPublicKey(envelope.PublicKey) {
		return found
	}
	return nil
}
