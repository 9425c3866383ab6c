#include "cluster/sets/loss_log.h"

#include <algorithm>
#include <utility>

namespace causeway::node {
namespace {

constexpr MonoMs kBetweenMs = 10'000;

// As it stands in the log: what a client calls itself may hold anything.
std::string printable(const std::string& text) {
    std::string out = text;
    std::replace_if(
        out.begin(), out.end(),
        [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F; }, '?');
    return out;
}

}  // namespace

std::optional<std::string> LossLog::line(MonoMs now) {
    if (losses_.empty() || (said_at_ && now < *said_at_ + kBetweenMs)) {
        return std::nullopt;
    }
    said_at_ = now;
    const state::InboxLosses losses = std::exchange(losses_, {});
    const auto most =
        std::max_element(losses.clients.begin(), losses.clients.end(),
                         [](const auto& a, const auto& b) { return a.messages < b.messages; });
    std::uint64_t others = losses.others;
    for (const state::InboxLosses::Client& client : losses.clients) {
        others += client.messages;
    }
    others -= most->messages;
    std::string line = "the inbox of client \"" + printable(most->client_id) +
                       "\" is full: " + std::to_string(most->messages) +
                       " messages for it were dropped";
    if (others != 0) {
        line += ", and " + std::to_string(others) + " for other clients";
    }
    return line +
           "; it does not keep up or is away: let it acknowledge faster, end its session, or raise "
           "limits.inbox_bytes_max or limits.inbox_messages_max";
}

}  // namespace causeway::node
