// SPDX-License-Identifier: Apache-2.0
// Which connections a listener takes. covers server/server
#include "server/server.h"
#include "tests/unit/server/handler_fixture.h"
#include "tests/unit/server/without_node.h"

namespace ottla::server {
namespace {

/// Its client reset the connection at once: nobody can tell its address, but what it sent can be read.
class ResetStream final : public Stream, public OpOwner {
public:
    ResetStream(Runtime& runtime, bool& was_read) : runtime_(runtime), was_read_(was_read) {}
    void start(ReadOp& op) override { end(op); }
    void start(FillOp& op) override { end(op); }
    void start(WriteOp& op) override { end(op); }
    void close() override {}
    const Endpoint& local() const override { return nowhere_; }
    const Endpoint& peer() const override { return nowhere_; }
    void cancel(Op&) noexcept override {}

private:
    template <class AnyOp>
    void end(AnyOp& op) {
        was_read_ = true;
        op.begin(*this);
        op.set_error({ErrorCode::connection_reset, {}});
        runtime_.ready(op);
    }
    Runtime& runtime_;
    bool& was_read_;
    const Endpoint nowhere_;
};

/// One client comes, and then the listener is closed.
class OneClient final : public Transport {
public:
    explicit OneClient(Runtime& runtime) : runtime_(runtime) {}
    Result<std::unique_ptr<Listener>> listen(const Endpoint&, int, TlsProfilePtr) override {
        return std::make_unique<Door>(*this);
    }
    Task<Result<std::unique_ptr<Stream>>> connect(Endpoint, Instant, TlsProfilePtr) override {
        co_return fail(ErrorCode::connection_refused, "nobody is there");
    }
    bool was_read = false;
    int accepts = 0;

private:
    class Door final : public Listener, public OpOwner {
    public:
        explicit Door(OneClient& network) : network_(network) {}
        void start(AcceptOp& op) override {
            op.begin(*this);
            if (++network_.accepts == 1) {
                op.stream = std::make_unique<ResetStream>(network_.runtime_, network_.was_read);
            } else {
                op.set_error({ErrorCode::cancelled, {}});
            }
            network_.runtime_.ready(op);
        }
        void close() override {}
        const Endpoint& local() const override { return local_; }
        void cancel(Op&) noexcept override {}

    private:
        OneClient& network_;
        const Endpoint local_{"here", 9092};
    };
    Runtime& runtime_;
};

class AcceptTest : public test::HandlerTest {
protected:
    static Task<> open(Server& server) {
        auto listening = server.listen({{"PLAINTEXT", "", 9092}});
        (void)co_await std::move(listening);
        auto serving = server.serve();
        co_await std::move(serving);
    }
};

TEST_F(AcceptTest, NobodyIsServedWhoseAddressIsUnknown) {
    OneClient network(runtime_);
    broker::Shard shard(Ports{runtime_, files_, network}, facts_, log_, storage::StorageSettings{});
    Frontend& frontend = node::add_features_without_node(shard).frontend;
    broker::Shard* const all[] = {&shard};
    shard.join(all, controller_, controller_);
    Server server(frontend);
    runtime_.spawn(open(server));
    runtime_.run();
    EXPECT_EQ(network.accepts, 2);
    EXPECT_FALSE(network.was_read);
    runtime_.destroy_roots();
}

}  // namespace
}  // namespace ottla::server
