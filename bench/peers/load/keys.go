package load

import (
	"crypto/rand"
	"fmt"
	random "math/rand/v2"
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
	first := random.IntN(keys)
	return func(n int) string { return Key((first + n) * 7919 % keys) }
}

// Values returns random values, which cannot be compressed.
func Values(bytes int) [][]byte {
	values := make([][]byte, 64)
	for i := range values {
		values[i] = make([]byte, bytes)
		rand.Read(values[i])
	}
	return values
}
