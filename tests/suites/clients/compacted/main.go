// SPDX-License-Identifier: Apache-2.0

// Prints the offsets of partition 0 of a topic, up to the record "last". Arguments: BOOTSTRAP TOPIC.
package main

import (
	"context"
	"fmt"
	"os"

	"github.com/segmentio/kafka-go"
)

func main() {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: os.Args[1:2], Topic: os.Args[2]})
	for {
		message, err := reader.ReadMessage(context.Background())
		if err != nil {
			panic(err)
		}
		fmt.Println(message.Offset)
		if string(message.Value) == "last" {
			return
		}
	}
}
