#include "gateway/devices/server/seen_feed.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "gateway/devices/server/connection.h"

namespace causeway::net {

SeenFeed::SeenFeed(io::Loop& loop, io::Task finished)
    : loop_(loop),
      finished_(std::move(finished)),
      send_timer_(loop,
                  [this] {
                      reports_.send(loop_.now_ms());
                      schedule();
                  }),
      sweep_timer_(loop, [this] { sweep(); }) {}

void SeenFeed::attach(Submitter& submitter, const transport::Slots<Connection>& connections) {
    reports_.attach(submitter);
    connections_ = &connections;
    sweep_timer_.start(kSweepEveryMs, kSweepEveryMs);
}

void SeenFeed::note(Connection& connection) {
    const std::string_view key = device_of(connection);
    if (key.empty() || connection.channel().membership()->proof.unregistered) {
        return;
    }
    reports_.note(key, loop_.now_ms());
    // A timer that runs is due no later than a new note is.
    if (!send_timer_.active()) {
        schedule();
    }
}

void SeenFeed::on_result(const CommandTag& tag, std::optional<ResultCode> code) {
    reports_.on_result(tag, code, loop_.now_ms());
    schedule();
}

void SeenFeed::stop() {
    reports_.hurry();
    schedule();
}

// The first slots fill first, and their devices were just noted, so the parts go downwards.
void SeenFeed::sweep() {
    sweep_part_ = (sweep_part_ + kSweepParts - 1) % kSweepParts;
    for (std::size_t slot = sweep_part_; slot < connections_->slot_count(); slot += kSweepParts) {
        Connection* connection = connections_->at(slot);
        if (connection != nullptr && connection->open() && connection->session().online()) {
            note(*connection);
        }
    }
}

void SeenFeed::schedule() {
    if (const MonoMs due = reports_.deadline(); due != 0) {
        send_timer_.start(due - std::min(due, loop_.now_ms()));
    } else if (reports_.hurries() && reports_.idle()) {
        finished_();
    }
}

}  // namespace causeway::net
