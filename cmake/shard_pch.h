// SPDX-License-Identifier: Apache-2.0
// The precompiled header of the modules that stand on the shard: nearly all of their files include these, and
// the compiler reads them for longer than the files. Every file still includes what it uses.
#pragma once

#include "pch.h"

#include "features/administration/handlers.h"
#include "server/common.h"
#include "shard/shard.h"
