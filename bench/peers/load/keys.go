package load

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
)

// KeyOptions describes a load of keys. The keys and values are like those of bench/support/load.ts.
type KeyOptions struct {
	Options
	// Operation is "write" or "read".
	Operation  string
	Keys       int
	ValueBytes int
	// Clients is the number of clients, each with a connection of its own. Zero means one.
	Clients int
}

// Key returns the name of the nth key.
func Key(n int) string {
	return fmt.Sprintf("bench/%08d", n)
}

// Scattered returns a function that gives the key of the nth request. It starts at a random key, and uses all keys, but not in order.
func Scattered(keys int) func(n int) string {
	first := rand.IntN(keys)
	return func(n int) string { return Key((first + n) * 7919 % keys) }
}

// Value returns a new random value. Each write needs its own, because a store can compress a small set of values that repeat.
func Value(bytes int) []byte {
	value := make([]byte, 0, bytes+8)
	for len(value) < bytes {
		value = binary.LittleEndian.AppendUint64(value, rand.Uint64())
	}
	return value[:bytes]
}
