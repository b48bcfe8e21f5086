// SPDX-License-Identifier: Apache-2.0
// franz-go's registry client and Serde, for ../serializers_test.py. Its users bring the codecs; those here know one record.
package main

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"

	"github.com/twmb/franz-go/pkg/sr"
)

type command struct {
	URL, Topic, Schema, Bytes string
	Type                      sr.SchemaType
	N                         int64
}

type record struct {
	N int64 `json:"n"`
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func serdeFor(id int, kind sr.SchemaType) *sr.Serde {
	encode := func(value any) ([]byte, error) {
		n := value.(record).N
		switch kind {
		case sr.TypeAvro: // n more fields follow, all zero.
			return append(binary.AppendVarint(nil, n), make([]byte, n)...), nil
		case sr.TypeProtobuf:
			return []byte{8, byte(n)}, nil
		}
		return json.Marshal(value)
	}
	decode := func(payload []byte, into any) error {
		switch kind {
		case sr.TypeAvro:
			into.(*record).N, _ = binary.Varint(payload)
		case sr.TypeProtobuf:
			into.(*record).N = int64(payload[1])
		default:
			return json.Unmarshal(payload, into)
		}
		return nil
	}
	options := []sr.EncodingOpt{sr.EncodeFn(encode), sr.DecodeFn(decode)}
	if kind == sr.TypeProtobuf {
		options = append(options, sr.Index(0))
	}
	serde := sr.NewSerde()
	serde.Register(id, record{}, options...)
	return serde
}

func run(c command) any {
	client, ctx := must(sr.NewClient(sr.URLs(c.URL))), context.Background()
	if c.Schema != "" {
		created := must(client.CreateSchema(ctx, c.Topic+"-value", sr.Schema{Schema: c.Schema, Type: c.Type}))
		return hex.EncodeToString(must(serdeFor(created.ID, created.Type).Encode(record{c.N})))
	}
	framed := must(hex.DecodeString(c.Bytes))
	id, _, err := new(sr.ConfluentHeader).DecodeID(framed)
	schema := must(client.SchemaByID(ctx, must(id, err)))
	return must(serdeFor(id, schema.Type).DecodeNew(framed)).(*record).N
}

func main() {
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var c command
		err := input.Decode(&c)
		fmt.Println(run(must(c, err)))
	}
}
