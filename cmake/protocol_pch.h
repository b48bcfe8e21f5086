// SPDX-License-Identifier: Apache-2.0
// Precompiled on top of pch.h: the generated messages, with the containers that they instantiate.
#pragma once

#include "protocol/all_messages.h"
#include "protocol/codec.h"
#include "protocol/frame.h"
