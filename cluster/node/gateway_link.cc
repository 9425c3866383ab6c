#include "cluster/node/gateway_link.h"

#include <utility>

namespace causeway::node {
namespace {

constexpr std::uint64_t kLookMs = 20;

}  // namespace

GatewayLink::GatewayLink(io::Loop& loop, const StreamsOptions& options, SubmitterEvents& events,
                         io::Loop& core_loop, io::Mailbox<FromLoop>& core, io::Task caught_up)
    : Streams(
          options, events, [this](FromLoop message) { send(std::move(message)); }, loop.now_ms()),
      loop_(loop),
      core_loop_(core_loop),
      core_(core),
      backlog_(options.sets),
      caught_up_(std::move(caught_up)),
      mailbox_(loop, [this](std::vector<Letter>& letters) { receive(letters); }),
      timer_(loop, [this] { on_tick(loop_.now_ms()); }) {
    timer_.start(kLookMs, kLookMs);
}

void GatewayLink::flush() {
    give_up_silent(loop_.now_ms());
    flushing_ = true;
    Streams::flush();
    flushing_ = false;
    if (std::exchange(flushed_some_, false)) {
        visit_or_wake_core();
    }
}

// On a visit this thread runs the rules, proposes, and hands the entry to the log.
void GatewayLink::visit_or_wake_core() {
    const auto visit = [this] { return core_loop_.visit([this] { core_.drain(); }); };
    if (!visitor_.attempt(visit)) {
        core_.signal();
    }
}

// Streams::flush() calls this for each set, and the core gets them all at once when that is done.
// What is sent outside a flush, such as an attachment or a read, wakes the core at once.
void GatewayLink::send(FromLoop message) {
    core_.push_quietly(std::move(message));
    if (flushing_) {
        flushed_some_ = true;
    } else {
        core_.signal();
    }
}

// A backlog is taken in parts, so that sockets are written and read in between.
void GatewayLink::receive(std::vector<Letter>& letters) {
    std::size_t bytes = 0;
    const auto add_to_turn = [this, &bytes](Letter& letter) {
        bytes += letter.weight.bytes;
        if (letter.weight.bytes != 0 && backlog_.taken(letter.weight)) {
            caught_up_();
        }
        if (letter.message) {
            turn_.push_back(std::move(*letter.message));
        }
    };
    for (; !later_.empty() && bytes <= NewsBacklog::kTurnBytes; later_.pop_front()) {
        add_to_turn(later_.front());
    }
    for (Letter& letter : letters) {
        if (bytes <= NewsBacklog::kTurnBytes) {
            add_to_turn(letter);
        } else {
            later_.push_back(std::move(letter));
        }
    }
    if (!later_.empty()) {
        mailbox_.push(Letter{});
    }
    take(turn_, loop_.now_ms());
    turn_.clear();
}

}  // namespace causeway::node
