# SPDX-License-Identifier: Apache-2.0
ottla_module(health PROTOCOL COLD
    UNIT cluster.cc node.cc partitions.cc survey.cc)
