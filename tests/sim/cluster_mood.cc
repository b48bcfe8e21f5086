// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/cluster_mood.h"

#include <array>

namespace ottla::sim {

namespace {

/// Segments that roll often: by age, by the size of their index, by their size.
void draw_segments(Random& random, ClusterMood& mood) {
    const uint64_t which = random.below(4);
    const uint64_t age = random.between(20, 500);
    if (which == 0) mood.topics.emplace_back("segment.ms", std::to_string(age));
    if (which == 1) {
        mood.topics.emplace_back("segment.index.bytes", "64");
        mood.topics.emplace_back("index.interval.bytes", "100");
    }
    if (which == 2) mood.topics.emplace_back("segment.bytes", "1048576");
}

void draw_records(Random& random, ClusterMood& mood) {
    static constexpr std::array kCodecs = {Codec::none, Codec::none,   Codec::none, Codec::gzip,
                                           Codec::lz4,  Codec::snappy, Codec::zstd};
    mood.codec = kCodecs.at(random.below(kCodecs.size()));
    // Seldom, because it costs: journal files that fill up, memory that runs short.
    if (random.below(12) == 0) {
        mood.codec = Codec::none;
        mood.record_bytes = 40'000;
        mood.fetch_bytes = 300'000;
        mood.broker.emplace_back("ottla.memory.bytes", "1048576");
    }
    if (random.below(6) == 0) mood.topics.emplace_back("compression.type", "lz4");
    if (random.below(6) == 0) {
        mood.topics.emplace_back("message.timestamp.type", "LogAppendTime");
    }
}

/// Snapshots of the metadata log all the time, and what lies before them kept or not.
void draw_metadata(Random& random, ClusterMood& mood) {
    const uint64_t bytes = random.between(300, 3000);
    mood.broker.emplace_back("metadata.log.max.record.bytes.between.snapshots",
                             std::to_string(bytes));
    const uint64_t kept = random.below(2) * 10'000;
    mood.broker.emplace_back("metadata.max.retention.bytes", std::to_string(kept));
}

/// Replicas outside the ISR catch up at a few times the pace of the producers.
void draw_throttles(Random& random, ClusterMood& mood) {
    const std::string side = random.below(2) == 0 ? "leader" : "follower";
    mood.broker.emplace_back(side + ".replication.throttled.rate",
                             std::to_string(mood.record_bytes * 200));
    mood.topics.emplace_back(side + ".replication.throttled.replicas", "*");
}

/// Limits that ordinary work exhausts.
void draw_budgets(Random& random, ClusterMood& mood) {
    static constexpr std::array kRequestBytes = {1, 2'000, 40'000, 300'000};
    const int bytes = kRequestBytes.at(random.below(kRequestBytes.size()));
    mood.broker.emplace_back("queued.max.request.bytes", std::to_string(bytes));
    if (random.below(2) == 0) {
        mood.broker.emplace_back("queued.max.requests", std::to_string(random.between(2, 4)));
    }
    if (random.below(2) == 0) mood.broker.emplace_back("ottla.memory.bytes", "1048576");
    if (random.below(2) == 0) {
        mood.broker.emplace_back("max.incremental.fetch.session.cache.slots",
                                 std::to_string(random.below(3)));
    }
}

/// Responses that hold a few batches at most, so that some partitions of a fetch get nothing.
void draw_fetch_limits(Random& random, ClusterMood& mood) {
    for (const char* name :
         {"replica.fetch.max.bytes", "replica.fetch.response.max.bytes", "fetch.max.bytes"}) {
        const uint64_t bytes = random.between(1024, 20 * mood.record_bytes);
        if (random.below(3) != 0) mood.broker.emplace_back(name, std::to_string(bytes));
    }
}

}  // namespace

ClusterMood draw_mood(Random random) {
    ClusterMood mood;
    draw_segments(random, mood);
    draw_records(random, mood);
    if (random.below(8) == 0) {
        mood.power_may_fail = false;
        mood.broker.emplace_back("ottla.durability", "relaxed");
    } else {
        mood.disk_may_fail = random.below(6) == 0;
    }
    // A late Metadata request must not bring a deleted topic back.
    mood.broker.emplace_back("auto.create.topics.enable", "false");
    const bool two_directories = random.below(3) == 0;
    mood.broker.emplace_back("log.dirs",
                             two_directories ? "/data/kafka,/data/second" : "/data/kafka");
    const uint64_t network = random.below(4);
    if (network == 0) mood.reset = 3'000;
    if (network == 1) mood.stall = 10'000;
    mood.has_vandal = random.below(4) == 0;
    if (random.below(2) == 0) draw_metadata(random, mood);
    if (random.below(2) == 0) {
        // Within a fault's length: leaders shrink their ISR, and preferred leaders come back.
        mood.broker.emplace_back("replica.lag.time.max.ms", "1500");
        mood.broker.emplace_back("leader.imbalance.check.interval.seconds", "3");
    }
    mood.has_operator = random.below(2) == 0;
    if (random.below(5) == 0) draw_throttles(random, mood);
    if (random.below(3) == 0) draw_budgets(random, mood);
    if (random.below(3) == 0) draw_fetch_limits(random, mood);
    if (random.below(3) == 0) {
        const uint64_t bytes = random.below(3) == 0 ? 1 : random.between(1, 16 * mood.record_bytes);
        mood.broker.emplace_back("ottla.commit.window.bytes", std::to_string(bytes));
    }
    return mood;
}

}  // namespace ottla::sim
