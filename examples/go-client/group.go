package main

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"github.com/libp2p/go-libp2p/core/peer"
)

// group is what the client knows about the group of its namespace.
type group struct {
	given         []peer.AddrInfo
	members       map[peer.ID]*peer.PeerRecord // nil for a member whose addresses are unknown
	clusterID     []byte
	configuration uint64
	leader        peer.ID // only a hint
}

// learn takes the cluster id, the members and the leader from a PeerList.
func (g *group) learn(list decoded) error {
	clusterID := list.bytes[peersClusterID]
	if len(clusterID) == 0 {
		return errors.New("the group has not formed yet")
	}
	if g.clusterID != nil && !bytes.Equal(clusterID, g.clusterID) {
		return &Failure{Name: "ForeignClusterError", Message: "the member belongs to another group with the same namespace"}
	}
	g.clusterID = clusterID
	if list.uints[peersConfiguration] < g.configuration {
		return nil
	}
	members := map[peer.ID]*peer.PeerRecord{}
	for _, info := range list.messages[peersPeers] {
		id, err := peer.Decode(string(info.bytes[infoPeer]))
		if err != nil || info.uints[infoMember] == 0 {
			continue
		}
		members[id] = g.members[id]
		if found := verifiedRecord(id, info.bytes[infoRecord]); found != nil && (members[id] == nil || found.Seq > members[id].Seq) {
			members[id] = found
		}
	}
	g.members, g.configuration = members, list.uints[peersConfiguration]
	g.hint(string(list.bytes[peersLeader]))
	return nil
}

// hint notes the leader that a member has named. Empty text means that it has named none.
func (g *group) hint(leader string) {
	g.leader, _ = peer.Decode(leader)
}

// addresses returns the given addresses of a peer and those that it has signed as a member. The client dials no others.
func (g *group) addresses(id peer.ID) peer.AddrInfo {
	info := peer.AddrInfo{ID: id}
	for _, given := range g.given {
		if given.ID == id {
			info.Addrs = append(info.Addrs, given.Addrs...)
		}
	}
	if signed := g.members[id]; signed != nil {
		info.Addrs = append(info.Addrs, signed.Addrs...)
	}
	return info
}

// after returns the next peer to try, so that all of them get a turn.
func (g *group) after(last peer.ID) peer.ID {
	all := slices.AppendSeq(peer.AddrInfosToIDs(g.given), maps.Keys(g.members))
	slices.Sort(all)
	return all[max(0, slices.IndexFunc(all, func(id peer.ID) bool { return id > last }))]
}
