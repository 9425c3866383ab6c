#include "cluster/client/batcher.h"

#include <algorithm>

#include "core/base/encoding.h"
#include "core/message/level.h"

namespace causeway::node {

namespace {

// No loop has more connections. Other senders take their slots from the top.
constexpr std::uint32_t kConnectionSlotsMax = 1U << 24U;

// An app's publish over HTTP has the epoch 0, and its caller waits for the answer.
bool is_publish_of_connection(std::string_view command) {
    const auto kind = static_cast<CommandKind>(command.front());
    const std::size_t epoch_at = kind == CommandKind::kPublish ? 2 : 1;
    return (kind == CommandKind::kPublish || kind == CommandKind::kRun) &&
           ByteReader(command.substr(epoch_at)).varint() != 0;
}

}  // namespace

bool Batcher::may_wait(std::string_view command, const CommandTag& tag, MonoMs now) {
    if (options_.beat_ms == 0 || tag.slot >= kConnectionSlotsMax ||
        !is_publish_of_connection(command)) {
        return false;
    }
    publishers_.resize(std::max<std::size_t>(publishers_.size(), tag.slot + 1));
    Publisher& last = publishers_[tag.slot];
    const auto at = static_cast<std::uint32_t>(now);
    const bool is_recent = at - last.at < options_.recent_ms;
    if (!is_recent) {
        count_publish(now);
    }
    // A client whose last publish is still delayed is not waiting for each answer.
    const bool waits = is_busy(now) && (!is_recent || last.batch == batch_);
    last = {waits ? batch_ : 0, at};
    return waits;
}

void Batcher::count_publish(MonoMs now) {
    if (now - rate_window_at_ >= kRateWindowMs) {
        rate_window_at_ = now;
        publishes_ = 0;
    }
    if (++publishes_ >= options_.busy_publishes / (is_busy(now) ? 2 : 1)) {
        busy_until_ = rate_window_at_ + 2 * kRateWindowMs;
    }
}

bool Batcher::is_batch(const LoopStream& stream) const {
    const std::size_t unsent = stream.commands.unsent();
    return unsent != 0 && unsent == stream.may_wait && unsent < options_.commands_max &&
           stream.level >= kLevelServedMin && !stream.unlogged.has_unsent();
}

bool Batcher::delay_until_beat(const LoopStream& stream, MonoMs now) {
    if (!stream.open || !is_batch(stream)) {
        return false;
    }
    overdue_at_ = awaits_beat() ? overdue_at_ : now + options_.beat_ms + 2;
    return true;
}

bool Batcher::take_due_beat(MonoMs now) {
    if (!awaits_beat() || now < overdue_at_) {
        return false;
    }
    overdue_at_ = 0;
    batch_ += 2;  // The number stays odd, and so is never 0.
    return true;
}

}  // namespace causeway::node
