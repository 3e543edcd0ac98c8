package main

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
)

// encoded is a protobuf message that is being written. A larger client would generate its code from command.proto.
type encoded []byte

// uint appends a number or a bool, unless it is zero.
func (e encoded) uint(field protowire.Number, value uint64) encoded {
	if value == 0 {
		return e
	}
	return protowire.AppendVarint(protowire.AppendTag(e, field, protowire.VarintType), value)
}

// bytes appends bytes, text or a message, even if it is empty.
func (e encoded) bytes(field protowire.Number, value []byte) encoded {
	return protowire.AppendBytes(protowire.AppendTag(e, field, protowire.BytesType), value)
}

// schema names the fields of a message that are messages themselves.
type schema map[protowire.Number]schema

// decoded is a protobuf message that has been read. Absent fields have their zero value.
type decoded struct {
	uints    map[protowire.Number]uint64
	bytes    map[protowire.Number][]byte
	messages map[protowire.Number][]decoded
}

// message returns a field that is not repeated, and whether it is present.
func (d decoded) message(field protowire.Number) (decoded, bool) {
	all := d.messages[field]
	if len(all) == 0 {
		return decoded{}, false
	}
	return all[len(all)-1], true
}

func decode(data []byte, nested schema) (decoded, error) {
	d := decoded{map[protowire.Number]uint64{}, map[protowire.Number][]byte{}, map[protowire.Number][]decoded{}}
	for len(data) > 0 {
		field, kind, size := protowire.ConsumeField(data)
		if size < 0 {
			return decoded{}, fmt.Errorf("invalid protobuf: %w", protowire.ParseError(size))
		}
		_, _, tagSize := protowire.ConsumeTag(data)
		switch kind {
		case protowire.VarintType:
			d.uints[field], _ = protowire.ConsumeVarint(data[tagSize:])
		case protowire.BytesType:
			d.bytes[field], _ = protowire.ConsumeBytes(data[tagSize:])
			if inner, isMessage := nested[field]; isMessage {
				message, err := decode(d.bytes[field], inner)
				if err != nil {
					return decoded{}, err
				}
				d.messages[field] = append(d.messages[field], message)
			}
		}
		data = data[size:]
	}
	return d, nil
}
