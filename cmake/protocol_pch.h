// SPDX-License-Identifier: Apache-2.0
// The precompiled header of the modules that use the generated messages.
#pragma once

#include "pch.h"
#include "protocol/all_messages.h"
#include "protocol/codec.h"
#include "protocol/frame.h"
