// SPDX-License-Identifier: Apache-2.0

//go:build !old

package main

import "github.com/twmb/franz-go/pkg/kgo"

func init() {
	readers["franz-go-share"] = func(j job) { pollFranz(j, kgo.ShareGroup(j.group)) }
}
