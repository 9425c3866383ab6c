#include "cluster/client/gateway_link.h"

#include <utility>

#include "core/io/clock.h"

namespace causeway::node {

GatewayLink::GatewayLink(io::Loop& loop, const StreamsOptions& options, SubmitterEvents& events,
                         Send send, io::Task caught_up)
    : Streams(options, events, std::move(send), loop.now_ms()),
      loop_(loop),
      caught_up_(std::move(caught_up)),
      mailbox_(loop, [this](std::vector<Letter>& letters) { receive(letters); }),
      timer_(loop, [this] { timer_.start(on_tick(loop_.now_ms())); }),
      beat_(loop, [this] { batcher_.on_beat(); }) {
    timer_.start(kTickMs);
}

MonoMs GatewayLink::wake() {
    timer_.start(kTickMs);
    return loop_.now_ms();
}

void GatewayLink::flush() {
    give_up_silent(loop_.now_ms());
    Streams::flush();
    if (batcher_.has_commands_waiting_for_beat() && !beat_.active()) {
        beat_.start(batcher_.ms_until_next_beat(io::SystemClock().wall_ms()));
    }
}

// A backlog is taken in parts, so that sockets are written and read in between.
void GatewayLink::receive(std::vector<Letter>& letters) {
    std::size_t bytes = 0;
    const auto add_to_turn = [this, &bytes](Letter& letter) {
        bytes += letter.weight.bytes;
        if (letter.weight.bytes != 0 && backlog_.on_taken_by_loop(letter.weight)) {
            caught_up_();
        }
        if (letter.message) {
            turn_.push_back(std::move(*letter.message));
        }
    };
    for (; !later_.empty() && bytes <= NotificationBacklog::kBytesPerLoopTurn; later_.pop_front()) {
        add_to_turn(later_.front());
    }
    for (Letter& letter : letters) {
        if (bytes <= NotificationBacklog::kBytesPerLoopTurn) {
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
