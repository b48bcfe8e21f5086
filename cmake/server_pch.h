// SPDX-License-Identifier: Apache-2.0
// The precompiled header of the features: the headers that nearly every handler includes.
#pragma once

#include "coordinator/coordinators.h"
#include "coordinator/replicated_machine.h"
#include "metadata/effective_settings.h"
#include "metadata/image.h"
#include "peers/peers.h"
#include "protocol_pch.h"
#include "replication/partition.h"
#include "server/api_row.h"
#include "server/api_table.h"
#include "server/authentication.h"
#include "server/context.h"
#include "server/controller_office.h"
#include "server/frontend.h"
#include "server/request.h"
#include "shard/controller_client.h"
#include "shard/feature.h"
#include "shard/metadata_view.h"
#include "shard/partition_table.h"
#include "shard/services.h"
#include "shard/shard_router.h"
