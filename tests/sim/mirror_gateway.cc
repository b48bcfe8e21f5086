// SPDX-License-Identifier: Apache-2.0
#include "tests/sim/mirror_gateway.h"

#include <algorithm>
#include <map>

#include "protocol/api_versions.h"
#include "protocol/fetch.h"
#include "protocol/find_coordinator.h"
#include "protocol/frame.h"
#include "protocol/metadata.h"
#include "records/records.h"

namespace ottla::sim {
namespace {

using protocol::ApiKey;

Task<Result<Buffer>> read_exactly(Stream& stream, size_t size) {
    const BlockRef block = make_block(size);
    for (size_t have = 0; have < size;) {
        CO_TRY(const size_t count, co_await stream.read_into(block, have, size - have));
        have += count;
    }
    co_return Buffer(block, 0, size);
}

Task<Result<Buffer>> receive_frame(Stream& stream) {
    CO_TRY(const Buffer prefix, co_await read_exactly(stream, sizeof(int32_t)));
    co_return co_await read_exactly(stream, static_cast<size_t>(protocol::Reader(prefix).int32()));
}

Chain with_length(const Buffer& frame) {
    protocol::Writer out;
    out.int32(static_cast<int32_t>(frame.size()));
    Chain all = out.finish();
    all.append(frame);
    return all;
}

template <class Response>
Result<Buffer> edit_response(const protocol::RequestHeader& header,
                             const Buffer& frame,
                             auto edit) {
    const int16_t version = header.request_api_version;
    protocol::Reader in(frame);
    TRY_STATUS(protocol::decode_response_header(in, Response::kApiKey, version));
    Response response;
    TRY_STATUS(protocol::decode(in, version, response));
    edit(response);
    const Buffer whole =
        protocol::response_frame(header.correlation_id, version, response).flatten();
    return whole.slice(sizeof(int32_t), whole.size() - sizeof(int32_t));
}

void limit_versions(protocol::ApiVersionsResponse& response) {
    const std::map<ApiKey, int16_t> limits{
        {ApiKey::fetch, 4},           {ApiKey::metadata, 4},    {ApiKey::list_offsets, 2},
        {ApiKey::offset_fetch, 3},    {ApiKey::list_groups, 1}, {ApiKey::describe_configs, 1},
        {ApiKey::find_coordinator, 1}};
    std::erase_if(response.api_keys,
                  [&](const auto& one) { return !limits.contains(ApiKey{one.api_key}); });
    for (auto& one : response.api_keys) one.max_version = limits.at(ApiKey{one.api_key});
}

void advertise_gateways(protocol::MetadataResponse& response) {
    for (auto& broker : response.brokers) broker.port = kGatewayPort;
}

class Gateway final : public Program {
public:
    Gateway(Ports ports, GatewayFaults& faults)
        : ports_(ports),
          faults_(faults),
          listener_(ports.transport.listen({"", kGatewayPort}, 64).value()) {
        ports_.runtime.spawn(accept_clients());
    }

private:
    uint64_t below(uint64_t count) { return ports_.runtime.random() % count; }

    Task<> accept_clients() {
        while (true) {
            auto client = co_await listener_->accept();
            if (!client) co_return;
            ports_.runtime.spawn(serve(*std::move(client)));
        }
    }

    Task<> serve(std::unique_ptr<Stream> client) {
        const Endpoint address{"localhost", 9092};
        const auto node = co_await ports_.transport.connect(
            address, ports_.runtime.now() + std::chrono::seconds(10));
        for (Status status; node && status;) status = co_await forward(*client, **node);
        if (node) (*node)->close();
        client->close();
    }

    Task<Status> forward(Stream& client, Stream& node) {
        CO_TRY(const Buffer request, co_await receive_frame(client));
        CO_TRY_STATUS(co_await node.write(with_length(request)));
        CO_TRY(const Buffer original, co_await receive_frame(node));
        CO_TRY(Buffer response, rewrite(request, original));
        if (faults_.truncates && below(2) == 0)
            response = response.slice(0, 1 + below(response.size()));
        co_return co_await client.write(with_length(response));
    }

    Result<Buffer> rewrite(const Buffer& request, const Buffer& response) {
        protocol::Reader in(request);
        TRY(const protocol::RequestHeader header, protocol::decode_request_header(in));
        const ApiKey key{header.request_api_key};
        if (key == ApiKey::api_versions)
            return edit_response<protocol::ApiVersionsResponse>(header, response, limit_versions);
        if (key == ApiKey::metadata)
            return edit_response<protocol::MetadataResponse>(header, response, advertise_gateways);
        if (key == ApiKey::find_coordinator)
            return edit_response<protocol::FindCoordinatorResponse>(
                header, response, [](auto& found) { found.port = kGatewayPort; });
        if (key != ApiKey::fetch) return response;
        return edit_response<protocol::FetchResponse>(header, response, [this](auto& fetched) {
            for (auto& topic : fetched.responses) {
                for (auto& one : topic.partitions) {
                    if (one.records && one.records->size() > 0)
                        one.records = reshape(one.records->flatten());
                }
            }
        });
    }

    /// It may end in the middle of any batch, so the next fetch may begin within one.
    Chain reshape(const Buffer& records) {
        std::string bytes = rebatch(records);
        if (below(3) == 0) bytes.resize(1 + below(bytes.size()));
        if (bytes.size() > batch_layout::kCrc && faults_.wrong_checksums > 0 && below(100) == 0) {
            --faults_.wrong_checksums;
            ++bytes[batch_layout::kCrc];
        }
        return Chain(Buffer::copy_of(std::string_view(bytes)));
    }

    /// Splits batches, and joins adjacent ones. Those of transactions and compacted ones stay.
    std::string rebatch(const Buffer& records) {
        std::string bytes;
        std::optional<BatchBuilder> builder;
        Offset next;
        const auto finish = [&] {
            if (builder) bytes += builder->finish().value().text();
            builder.reset();
        };
        for (BatchCursor cursor(records.span()); cursor.next() == BatchStep::batch;) {
            const BatchView& batch = cursor.batch();
            if (batch.is_transactional() || batch.record_count() <= batch.last_offset_delta()) {
                finish();
                bytes += as_text(batch.bytes());
                continue;
            }
            RecordIterator all(batch, batch.payload());
            for (Record record; all.next(record);) {
                const Offset offset = batch.base_offset() + record.offset_delta;
                if (std::exchange(next, offset + 1) != offset || below(3) == 0) finish();
                if (!builder) builder.emplace(codecs_, BatchOptions{.base_offset = offset});
                builder->append(record);
            }
        }
        finish();
        return bytes.empty() ? std::string(records.text()) : bytes;
    }

    Ports ports_;
    GatewayFaults& faults_;
    std::unique_ptr<Listener> listener_;
    Codecs codecs_;
};

}  // namespace

void start_gateway(Process& process, GatewayFaults& faults) {
    process.start(
        [&faults](Process& self) { return std::make_unique<Gateway>(self.ports(0), faults); });
}

}  // namespace ottla::sim
