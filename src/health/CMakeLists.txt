# SPDX-License-Identifier: Apache-2.0
ottla_module(health PROTOCOL COLD
    UNIT backup.cc clocks.cc cluster.cc coordinators.cc mirrors.cc node.cc partitions.cc survey.cc)
