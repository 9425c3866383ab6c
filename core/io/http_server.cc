// An HTTP/1.1 server on a loop; see the header.
#include "core/io/http_server.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <map>
#include <utility>
#include <vector>

#include "core/io/clock.h"
#include "core/io/http_connection.h"
#include "core/io/tcp_listener.h"

namespace causeway::io {

HttpResponder::HttpResponder(std::shared_ptr<HttpExchange> exchange)
    : exchange_(std::move(exchange)) {}

HttpResponder::HttpResponder(HttpResponder&&) noexcept = default;

HttpResponder& HttpResponder::operator=(HttpResponder&& other) noexcept {
    // Swapped, so that what was owed here is answered by the other's end.
    std::swap(exchange_, other.exchange_);
    return *this;
}

HttpResponder::~HttpResponder() {
    if (exchange_ != nullptr && exchange_->connection != nullptr) {
        respond(http_error(500, "no answer"));
    }
}

HttpResponder HttpResponder::local(absl::AnyInvocable<void(HttpResponse)> take) {
    auto exchange = std::make_shared<HttpExchange>();
    exchange->local = std::move(take);
    return HttpResponder(std::move(exchange));
}

void HttpResponder::respond(HttpResponse response) {
    if (exchange_ == nullptr) {
        return;
    }
    std::shared_ptr<HttpExchange> exchange = std::exchange(exchange_, nullptr);
    if (exchange->filter) {
        Filter filter = std::move(exchange->filter);
        exchange->filter = nullptr;
        filter(std::move(response), HttpResponder(std::move(exchange)));
        return;
    }
    if (HttpConnection* connection = std::exchange(exchange->connection, nullptr)) {
        if (exchange->latency != nullptr) {
            exchange->latency->add(boot_us() - exchange->began_us);
        }
        connection->answer(std::move(response));
    } else if (exchange->local) {
        exchange->local(std::move(response));
    }
}

void HttpResponder::begin_stream(HttpResponse head) {
    if (exchange_ != nullptr && exchange_->connection != nullptr) {
        exchange_->latency = nullptr;
        exchange_->connection->begin_stream(std::move(head));
    }
}

bool HttpResponder::write(std::string_view bytes) {
    return !gone() && exchange_->connection != nullptr && exchange_->connection->write(bytes);
}

std::size_t HttpResponder::unsent_bytes() const {
    return gone() || exchange_->connection == nullptr ? 0 : exchange_->connection->unsent_bytes();
}

void HttpResponder::filter(Filter filter) {
    if (exchange_ != nullptr) {
        exchange_->filter = std::move(filter);
    }
}

void HttpResponder::time(LatencyCounts& counts) {
    if (exchange_ != nullptr) {
        exchange_->latency = &counts;
        exchange_->began_us = boot_us();
    }
}

bool HttpResponder::gone() const {
    return exchange_ == nullptr || (exchange_->connection == nullptr && !exchange_->local) ||
           exchange_->client_gone;
}

void HttpResponder::on_gone(Task callback) {
    if (exchange_ != nullptr && !exchange_->local) {
        exchange_->on_gone = std::move(callback);
    }
}

void HttpResponder::unless(Objection objection) {
    if (exchange_ != nullptr && exchange_->connection != nullptr) {
        exchange_->objection = std::move(objection);
        exchange_->connection->set_timer();
    }
}

HttpKept* HttpResponder::kept() const {
    const bool connected = exchange_ != nullptr && exchange_->connection != nullptr;
    return connected ? &exchange_->connection->kept() : nullptr;
}

struct HttpServer::State final : HttpHost {
    // Of all servers beside each other, with what is on its way between them.
    struct Totals {
        std::atomic<std::size_t> connections{0};
        std::atomic<std::size_t> requests_bytes{0};
        std::array<std::atomic<std::size_t>, 4'096> senders_bytes{};  // the same, by a hash
        std::vector<State*> beside;  // All but the one that listens. Fixed before the loops run.
    };

    State(Loop& own, HttpServerOptions wanted, Handler wanted_handler)
        : loop(own),
          server_options(std::move(wanted)),
          handler(std::move(wanted_handler)),
          wheel(loop, {}, [this](std::uint64_t slot) { slots[slot]->on_timeout(); }),
          sweep(loop.at_turn_end([this] { end_turn(); })),
          wake(loop, [] {}) {}

    void handle(HttpRequest request, HttpResponder responder, std::string_view peer) override {
        handler(std::move(request), std::move(responder), peer);
    }
    bool passes_on(const HttpRequest& request, std::uint32_t slot) override {
        const HttpServer* other = choose ? choose(request) : nullptr;
        if (other != nullptr) {
            leaving[slot] = other->state_.get();
            newly_leaving = true;
        }
        return other != nullptr;
    }
    void retire(std::uint32_t slot) override {
        --totals->connections;
        leaving.erase(slot);
        // Called from within the connection: its memory must outlive the call.
        retired.push_back(std::move(slots[slot]));
        free_slots.push_back(slot);
    }
    [[nodiscard]] const HttpServerOptions& options() const override { return server_options; }
    [[nodiscard]] LoopTimers& timers() override { return wheel; }
    bool hold(std::size_t sender, std::size_t before, std::size_t now) override;
    [[nodiscard]] std::int64_t now_s() const override {
        const auto ms = server_options.wall_ms ? server_options.wall_ms() : clock.wall_ms();
        return static_cast<std::int64_t>(ms / 1000);
    }
    void accept(StreamPtr stream);
    [[nodiscard]] std::size_t excess() const {
        const std::size_t open = totals->connections;
        return open - std::min(open, server_options.connections_max);
    }
    void make_room();
    std::size_t close_idle(std::size_t count, MonoMs idle_ms);
    HttpConnection& add(StreamPtr stream);
    void end_turn();
    void take_in(HttpParcel& parcel);

    Loop& loop;
    HttpServerOptions server_options;
    SystemClock clock;
    std::shared_ptr<Totals> totals = std::make_shared<Totals>();
    Handler handler;
    Choose choose;
    LoopTimers wheel;
    TurnHook sweep;
    Timer wake;
    std::map<std::uint32_t, State*> leaving;  // by slot
    bool newly_leaving = false;
    MonoMs room_sought_at = 0;
    std::atomic<bool> asked_for_room{false};
    std::vector<std::unique_ptr<HttpConnection>> slots;
    std::vector<std::uint32_t> free_slots;
    std::vector<std::unique_ptr<HttpConnection>> retired;
    std::unique_ptr<TcpListener> listener;
};

// The rule is that of docs/concepts/owners.md. A difference below zero wraps around, and so
// subtracts.
bool HttpServer::State::hold(std::size_t sender, std::size_t before, std::size_t now) {
    if (now == before) {
        return true;
    }
    auto& of_sender = totals->senders_bytes.at(sender % totals->senders_bytes.size());
    const std::size_t own = of_sender += now - before;
    const std::size_t all = totals->requests_bytes += now - before;
    if (now < before || all - (all - std::min(all, own)) / 9 <= server_options.requests_bytes_max) {
        return true;
    }
    of_sender -= now - before;
    totals->requests_bytes -= now - before;
    return false;
}

// Returns how many it has closed.
std::size_t HttpServer::State::close_idle(std::size_t count, MonoMs idle_ms) {
    const MonoMs now = loop.now_ms();
    std::vector<std::pair<MonoMs, HttpConnection*>> idle;
    for (const auto& connection : slots) {
        const auto since = connection ? connection->idle_since() : std::nullopt;
        if (since && now - *since >= idle_ms) {
            idle.emplace_back(*since, connection.get());
        }
    }
    count = std::min(count, idle.size());
    std::nth_element(idle.begin(), idle.begin() + static_cast<std::ptrdiff_t>(count), idle.end());
    for (std::size_t i = 0; i < count; ++i) {
        idle[i].second->end();
    }
    return count;
}

// A search looks at every connection. So it closes more than it must, and pauses if it finds too few.
void HttpServer::State::make_room() {
    constexpr MonoMs kIdleMs = 1'000;  // A client that was served more recently may be sending.
    constexpr MonoMs kPauseMs = 100;
    const std::size_t over = excess();
    if (over != 0 && loop.now_ms() - room_sought_at >= kPauseMs &&
        close_idle(over + server_options.connections_max / 64, kIdleMs) < over) {
        room_sought_at = loop.now_ms();
    }
}

void HttpServer::State::accept(StreamPtr stream) {
    if (!TcpStream::place(stream, server_options.use)) {
        return;  // An answer would keep the descriptor until the client has read it.
    }
    const std::size_t spare = server_options.connections_spare;
    if (spare != 0 && excess() >= spare) {
        close_idle(1 + spare / 4, 0);
    }
    if (totals->connections >= server_options.connections_max + spare) {
        if (server_options.tls == nullptr) {
            HttpResponse busy;
            busy.status = 503;
            stream->write(http_response_head(busy, false));
            TcpStream::close_after_flush(std::move(stream));
        }
        return;
    }
    std::unique_ptr<TlsSession> tls;
    if (server_options.tls != nullptr) {
        auto session = TlsSession::server(server_options.tls.get());
        if (!session) {
            return;
        }
        tls = std::move(*session);
    }
    ++totals->connections;
    add(std::move(stream)).start(std::move(tls));
    make_room();
    for (State* other : totals->beside) {
        if (excess() != 0 && !other->asked_for_room.exchange(true)) {
            other->loop.post([other] {
                other->asked_for_room = false;
                other->make_room();
            });
        }
    }
}

HttpConnection& HttpServer::State::add(StreamPtr stream) {
    if (free_slots.empty()) {
        free_slots.push_back(static_cast<std::uint32_t>(slots.size()));
        slots.emplace_back();
    }
    const std::uint32_t slot = free_slots.back();
    free_slots.pop_back();
    slots[slot] = std::make_unique<HttpConnection>(*this, slot, std::move(stream));
    return *slots[slot];
}

void HttpServer::State::end_turn() {
    constexpr std::uint64_t kLookAgainMs = 20;
    retired.clear();
    for (auto at = leaving.begin(); at != leaving.end();) {
        const auto [slot, to] = *at;
        std::unique_ptr<HttpParcel> parcel = slots[slot]->pack();
        if (parcel == nullptr) {
            ++at;
            continue;
        }
        at = leaving.erase(at);
        slots[slot].reset();
        free_slots.push_back(slot);
        to->loop.post([other = to, parcel = std::move(parcel)] { other->take_in(*parcel); });
    }
    // Output is sent behind this hook. What is left after that waits for a client that reads late.
    if (std::exchange(newly_leaving, false) && !leaving.empty()) {
        loop.again();
    } else if (!leaving.empty() && !wake.active()) {
        wake.start(kLookAgainMs);
    }
}

void HttpServer::State::take_in(HttpParcel& parcel) {
    if (StreamPtr stream = TcpStream::adopt(loop, parcel.stream)) {
        make_room();
        add(std::move(stream)).unpack(parcel);
    } else {
        --totals->connections;
        hold(parcel.held.sender, parcel.held.bytes, 0);
    }
}

Result<std::unique_ptr<HttpServer>> HttpServer::listen(Loop& loop, HttpServerOptions options,
                                                       Handler handler) {
    auto state = std::make_unique<State>(loop, std::move(options), std::move(handler));
    const HttpServerOptions& wanted = state->server_options;
    ListenOptions where;
    where.host = wanted.host;
    where.port = wanted.port;
    where.reuse_port = wanted.reuse_port;
    auto listener = TcpListener::listen(
        loop, where, [to = state.get()](StreamPtr stream) { to->accept(std::move(stream)); });
    if (!listener) {
        return tl::unexpected(listener.error());
    }
    state->listener = std::move(*listener);
    return std::unique_ptr<HttpServer>(new HttpServer(std::move(state)));
}

std::unique_ptr<HttpServer> HttpServer::beside(Loop& loop, Handler handler) const {
    auto state = std::make_unique<State>(loop, state_->server_options, std::move(handler));
    state->totals = state_->totals;
    state->totals->beside.push_back(state.get());
    return std::unique_ptr<HttpServer>(new HttpServer(std::move(state)));
}

void HttpServer::pass_on(Choose choose) { state_->choose = std::move(choose); }

HttpServer::HttpServer(std::unique_ptr<State> state) : state_(std::move(state)) {}

HttpServer::~HttpServer() {
    // Connections cancel their timers as they go, so they go before the wheel.
    state_->listener.reset();
    state_->slots.clear();
    state_->retired.clear();
}

void HttpServer::set_tls(std::shared_ptr<ssl_ctx_st> tls) {
    state_->server_options.tls = std::move(tls);
    for (const auto& connection : state_->slots) {
        if (connection) {
            connection->end(HttpConnection::Ending::kIfDistrusted);
        }
    }
}

void HttpServer::end_connections() {
    for (const auto& connection : state_->slots) {
        if (connection) {
            connection->end();
        }
    }
}

std::uint16_t HttpServer::port() const { return state_->listener->port(); }

std::size_t HttpServer::connections() const { return state_->totals->connections; }

}  // namespace causeway::io
