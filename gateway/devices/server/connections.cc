#include "gateway/devices/server/connections.h"

#include <memory>
#include <optional>
#include <utility>

#include "gateway/devices/server/notes.h"

namespace causeway::net {
namespace {

constexpr io::TimerWheel::Options kTimers{250, 1024};
// How often a connection that only downloads is looked at. Its FileServer ends it.
constexpr MonoMs kWithoutLoginMs = 60'000;

// Gives the core the commands in the effects. False: some set that they went to is full.
bool submit(Connection& connection, Connection::Shared& shared, Submitter& submitter) {
    session::Effects& effects = shared.effects;
    session::Session& session = connection.session();
    const CommandTag tag{transport::slot_of(connection.nonce()),
                         transport::generation_of(connection.nonce()), 0,
                         session.has_standby(submitter)};
    if (effects.withdraw) {
        CommandTag own = tag;
        own.token = *std::exchange(effects.withdraw, std::nullopt);
        session.on_withdrawn(submitter.withdraw(session.client_id(), own), effects);
    }
    // First: the last of the commands may be the session's CLOSE.
    for (const auto& acknowledged : effects.acknowledged) {
        submitter.acknowledge(session.client_id(), acknowledged.range, acknowledged.urgent);
    }
    const std::string_view commands = effects.commands;
    bool full = false;
    for (const auto& submission : effects.submissions) {
        CommandTag own = tag;
        own.token = shared.stopwatch.stamped(submission.token);
        full |= !submission.give_to(submitter, session.client_id(),
                                    commands.substr(submission.begin, submission.size), own);
    }
    if (effects.has_unlogged) {
        full |= !submitter.submit_unlogged(effects.unlogged.key(), effects.unlogged);
    }
    return !full;
}

void arm_timer(Connection& connection, io::LoopTimers& timers, MonoMs now) {
    connection.timer() = {};
    if (const MonoMs due = connection.session().deadline(); due != 0) {
        connection.timer() = timers.arm_after(due > now ? due - now : 0, connection.nonce());
    }
}

}  // namespace

Connections::Connections(io::Loop& loop, const ShardOptions& options, ShardStatus& status,
                         QueueConsumers& queues, SeenFeed& seen, io::Task released)
    : memory_(std::make_unique<ClientMemory>(*this, loop, options)),
      enrolment_(*this, loop, options.auth),
      shared_{*this, loop, options, status, seen, *memory_, enrolment_},
      queues_(queues),
      released_(std::move(released)),
      timers_(loop, kTimers, [this](std::uint64_t nonce) { on_timer(nonce); }),
      random_(options.random) {
    shared_.effects.marker = trace::Marker(options.recorder, options.random);
    shared_.effects.local.has_topic = std::bind_front(&Responders::serves, &responders_);
    responders_.add(enrolment_);
}

void Connections::add(transport::Lobby::Guest guest) {
    random_ = random_ * 6364136223846793005U + 1442695040888963407U;
    Connection& connection = slots_.add([&](std::uint64_t nonce) {
        return std::make_unique<Connection>(shared_, nonce, std::move(guest), random_ ^ nonce);
    });
    ++shared_.status.connections;
    memory_->add(connection.nonce());
    arm_timer(connection, timers_, shared_.loop.now_ms());
    connection.channel().start();
}

Connection* Connections::find_open(std::uint64_t nonce) const {
    Connection* connection = slots_.find(nonce);
    return connection != nullptr && connection->open() ? connection : nullptr;
}

void dismiss(Connections& all, Connection& connection, history::Cause cause) {
    all.step(connection, [cause](auto& session, auto& out) {
        session.on_shutdown(mqtt::ReasonCode::kAdministrativeAction, out, cause);
    });
}

void Connections::perform(Connection& connection) {
    session::Effects& effects = shared_.effects;
    connection.note_stage();
    effects.steps.give_to(shared_.options.recorder);
    const bool full = !submit(connection, shared_, *submitter_);
    if (const auto request = std::move(effects.local.request)) {
        responders_.on_request({connection.nonce(), request->token, std::move(request->topic),
                                std::move(request->payload)});
    }
    if (connection.open() && !effects.bytes.empty()) {
        connection.send(effects);
    }
    if (effects.deadline_changed) {
        timers_.cancel(connection.timer());
        arm_timer(connection, timers_, shared_.loop.now_ms());
    }
    for (session::QueueDelivery& done : effects.queues.done) {
        queues_.acknowledge(std::move(done));
    }
    for (session::QueueDelivery& returned : effects.queues.returned) {
        queues_.give_back(std::move(returned));
    }
    const bool queues_changed = effects.queues.changed;
    const bool queue_room = effects.queues.room;
    const session::End end = effects.end;
    if (end != session::End::kNone || !effects.report.denials.empty()) {
        note_report(effects, connection, shared_.history, shared_.seen,
                    shared_.options.auth.refusals.get(), shared_.loop.now_ms());
    }
    effects.clear();
    shared_.memory.note(connection);
    if (queues_changed) {
        queues_.set_queues(connection.nonce(), connection.session().queues(),
                           shared_.loop.now_ms());
    } else if (queue_room) {
        queues_.on_room(connection.nonce(), shared_.loop.now_ms());
    }
    if (end != session::End::kNone) {
        connection.close(end);
    } else if (full && connection.open()) {
        pause(connection);
    }
    if (connection.session().awaits_room() && connection.reachable() &&
        connection.session().ask_next_page(connection.holding().unsent, effects)) {
        submit(connection, shared_, *submitter_);
        effects.clear();
    }
    if (shared_.translators.ends(connection.nonce(), connection.session(), effects)) {
        perform(connection);
    }
}

void Connections::pause(Connection& connection) {
    if (connection.paused()) {
        return;
    }
    connection.paused() = true;
    connection.channel().stream().pause_reading();
    ++shared_.status.paused;
    paused_.add(connection.nonce());
}

bool Connections::available(std::string_view client_id) const {
    return submitter_->available(submitter_->home(client_id));
}

bool Connections::may_read(Connection& connection) const {
    const session::Session& session = connection.session();
    return session.takes_packets() && session.finds_room(*submitter_) &&
           !shared_.memory.starves(connection);
}

void Connections::release_if_done(Connection& connection) {
    if (!connection.session().finished() || connection.open()) {
        return;
    }
    timers_.cancel(connection.timer());
    if (queues_.size() != 0) {
        queues_.set_queues(connection.nonce(), {}, shared_.loop.now_ms());
    }
    --shared_.status.connections;
    memory_->remove(connection.nonce());
    responders_.remove(connection.nonce());
    shared_.stopwatch.end_login(connection.nonce(), false);
    connection.channel().retire();
    // Its stream's callback may still be on the stack: the memory goes when that has ended.
    shared_.loop.post([gone = slots_.remove(connection.nonce())] {});
    released_();
}

void Connections::on_room() {
    const auto has_backlog = [this](std::uint64_t nonce) {
        const Connection* connection = slots_.find(nonce);
        return connection != nullptr && connection->has_backlog();
    };
    const auto try_resume = [this](std::uint64_t nonce) {
        Connection* connection = slots_.find(nonce);
        if (connection == nullptr) {
            return true;
        }
        if (connection->open() && !may_read(*connection)) {
            return false;
        }
        connection->paused() = false;
        if (connection->open()) {
            connection->session().on_not_read(shared_.loop.now_ms());
            connection->resume();
            end_if_done(*connection);
        }
        return true;
    };
    paused_.resume(has_backlog, try_resume);
}

void Connections::on_result(const CommandTag& tag, ResultCode code, std::string_view detail) {
    Connection* connection = slots_.find(transport::nonce_of(tag.slot, tag.generation));
    if (connection == nullptr) {
        return;
    }
    const bool waited = !connection->session().takes_packets();
    shared_.stopwatch.answered(tag.token, code == ResultCode::kRejected ? "" : detail);
    connection->session().on_result(Stopwatch::plain(tag.token), code, detail, shared_.effects,
                                    shared_.loop.now_ms());
    perform(*connection);
    if (connection->session().finished() && !connection->open()) {
        release_if_done(*connection);
        return;
    }
    if (waited) {
        resume_if_ready(*connection);
    }
    end_if_done(*connection);
}

void Connections::resume_if_ready(Connection& connection) {
    if (connection.open() && connection.paused() && may_read(connection)) {
        connection.paused() = false;
        paused_.remove(connection.nonce());
        connection.session().on_not_read(shared_.loop.now_ms());
        connection.resume();
        end_if_done(connection);
    }
}

void Connections::on_result_lost(const CommandTag& tag, bool sent) {
    if (Connection* connection = slots_.find(transport::nonce_of(tag.slot, tag.generation))) {
        connection->session().on_result_lost(Stopwatch::plain(tag.token), sent, shared_.effects);
        perform(*connection);
        resume_if_ready(*connection);
        release_if_done(*connection);
    }
}

void Connections::on_takeover(const Takeover& takeover) {
    if (Connection* connection = slots_.find(takeover.nonce)) {
        step(*connection,
             [&](auto& session, auto& out) { session.on_takeover(takeover.epoch, out); });
    }
}

void Connections::on_home_lost(GroupId home) {
    for (std::size_t slot = 0; slot < slots_.slot_count(); ++slot) {
        Connection* connection = slots_.at(slot);
        if (connection != nullptr && submitter_->home(connection->session().client_id()) == home) {
            step(*connection,
                 [this](auto& session, auto& out) { session.on_stream_lost(out, elsewhere()); });
        }
    }
}

void Connections::on_home_covered(GroupId home) {
    for (std::size_t slot = 0; slot < slots_.slot_count(); ++slot) {
        Connection* connection = slots_.at(slot);
        if (connection != nullptr && submitter_->home(connection->session().client_id()) == home) {
            step(*connection, [](auto& session, auto& out) { session.on_home_covered(out); });
        }
    }
}

void Connections::on_split(GroupId parent, GroupId child) {
    shared_.has_turns = true;
    for (std::size_t slot = 0; slot < slots_.slot_count(); ++slot) {
        if (Connection* connection = slots_.at(slot)) {
            connection->session().on_split(parent, child, *submitter_);
        }
    }
}

void Connections::hand_out(const Delivery& delivery, const std::vector<Message>& messages,
                           SetMs set_now) {
    Connection* connection = slots_.find(delivery.nonce);
    if (connection == nullptr || !connection->reachable()) {
        if (delivery.n == 0) {
            const std::string_view name =
                connection == nullptr ? std::string_view() : connection->session().client_id();
            shared_.effects.steps.add(messages[delivery.message].body.view(),
                                      trace::StepKind::kDropped, {trace::Branch::kSubscriber, name},
                                      "the connection has ended", trace::Outcome::kFailed);
            shared_.effects.steps.give_to(shared_.options.recorder);
        }
        return;
    }
    session::Session& session = connection->session();
    if (delivery.release) {
        session.on_release(delivery, shared_.effects);
    } else {
        const bool full =
            !delivery.paced && connection->holding().unsent > shared_.options.output_bytes_max;
        const Message& message = messages[delivery.message];
        const session::Arrival arrival{set_now, shared_.loop.now_ms(), full,
                                       !shared_.memory.admits(*connection, message)};
        session.on_delivery(delivery, message, arrival, shared_.effects);
    }
    perform(*connection);
    release_if_done(*connection);
}

void Connections::on_timer(std::uint64_t nonce) {
    Connection* connection = slots_.find(nonce);
    if (connection == nullptr) {
        return;
    }
    connection->timer() = {};
    session::Session& session = connection->session();
    const MonoMs time = shared_.loop.now_ms();
    const FileServer::Use files = shared_.translators.use_of_files(nonce);
    if (files != FileServer::Use::kNone && session.half_open()) {
        connection->timer() = timers_.arm_after(kWithoutLoginMs, nonce);
        return;
    }
    if (connection->paused() || files == FileServer::Use::kNow) {
        session.on_not_read(time);
    }
    if (connection->channel().standing() == transport::Standing::kQueued &&
        session.deadline() <= time) {
        const std::uint32_t away_s =
            connection->channel().listener().services.admission.refuse_overdue(
                shared_.options.limits.connect_timeout_s);
        session.on_refused(connection->queued_connect(), mqtt::ReasonCode::kServerBusy, away_s,
                           shared_.effects);
    } else {
        session.on_timer(time, shared_.effects);
    }
    const bool rearmed = shared_.effects.deadline_changed;
    perform(*connection);
    if (session.finished() && !connection->open()) {
        release_if_done(*connection);
        return;
    }
    if (rearmed) {
        resume_if_ready(*connection);
        return;
    }
    arm_timer(*connection, timers_, time);
}

void Connections::on_translator_due(std::uint64_t nonce) {
    if (Connection* connection = find_open(nonce)) {
        connection->on_translator_due();
    }
}

void Connections::stop_reading() {
    shared_.reads = false;
    for (std::size_t slot = 0; slot < slots_.slot_count(); ++slot) {
        Connection* connection = slots_.at(slot);
        if (connection != nullptr && connection->open()) {
            connection->channel().stream().pause_reading();
            end_if_done(*connection);
        }
    }
}

void Connections::end_if_done(Connection& connection) {
    const session::Session& session = connection.session();
    const bool waits = !session.answered() || (session.online() && connection.has_packets());
    if (shared_.reads || !connection.open() || waits) {
        return;
    }
    connection.session().on_shutdown(mqtt::ReasonCode::kServerShuttingDown, shared_.effects);
    perform(connection);
    release_if_done(connection);
}

}  // namespace causeway::net
