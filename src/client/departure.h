// SPDX-License-Identifier: Apache-2.0
// Asks the brokers what they hold, for the judgement of base/departure.h.
#pragma once

#include <cstdint>
#include <string>

#include "base/departure.h"
#include "client/client.h"

namespace ottla::client {

struct DepartureSurvey {
    /// Without the voters.
    departure::Holdings holdings;
    /// Logs of the trash that their broker is moving off a leaving directory. They count as staying.
    int64_t moving_logs = 0;
    /// How many things a leaving broker has yet to do, such as setting a log aside, and the first
    /// of them. While there are any, `holdings` may lack logs.
    int64_t unsettled = 0;
    std::string first_unsettled;
};

/// `timeout` applies to each request.
Task<Result<DepartureSurvey>> survey_departure(Client& client,
                                               departure::Places leaving,
                                               Duration timeout);

}  // namespace ottla::client
