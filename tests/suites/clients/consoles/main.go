// SPDX-License-Identifier: Apache-2.0

// `consoles TOOL BOOTSTRAP` makes the calls that a tool written in Go makes when it connects and at each refresh, with
// that tool's client library. It prints what the tool would show as JSON; any error ends it.
package main

import (
	"encoding/json"
	"log"
	"os"
	"strings"
)

const offsetsTopic = "__consumer_offsets"

type overview struct {
	Brokers int              `json:"brokers"`
	Lag     map[string]int64 `json:"lag"`
	// The number of partitions that the members of each group own.
	Assigned map[string]int `json:"assigned"`
}

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func expect(holds bool, what string) {
	if !holds {
		log.Panic("expected ", what)
	}
}

func main() {
	tools := map[string]func([]string, *overview){
		"burrow": burrow, "kafka_exporter": kafkaExporter, "kminion": kminion, "redpanda-console": redpandaConsole,
	}
	shown := overview{Lag: map[string]int64{}, Assigned: map[string]int{}}
	tools[os.Args[1]](strings.Split(os.Args[2], ","), &shown)
	check(json.NewEncoder(os.Stdout).Encode(shown))
}
