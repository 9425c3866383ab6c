#include "gateway/admin/live/taps.h"

namespace causeway::live {
namespace {

constexpr std::string_view kNoLeader =
    "the subscription waits for a set that has no leader or is full";
constexpr std::string_view kNotTaken =
    "the subscription was refused: a set is at a limit or does not answer";

}  // namespace

template <typename Command>
void Taps::submit(std::uint64_t nonce, const Tap& tap, const Command& command) {
    std::string bytes;
    encode(CommandHeader{}, command, bytes);
    submitter_.submit(tap.client_id, bytes, CommandTag{slot_, 1, nonce});
}

void Taps::open(std::uint64_t owner, const std::vector<std::string>& filters, bool retained) {
    const std::uint64_t nonce = ++last_nonce_;
    const Tap& tap = taps_[nonce] = Tap{owner, prefix_ + std::to_string(nonce), filters, retained};
    const GroupId home = submitter_.home(tap.client_id);
    if (!submitter_.available(home) || !submitter_.has_room(home)) {
        end(nonce, kNoLeader);
        return;
    }
    Open command;
    command.client_id = tap.client_id;
    command.nonce = nonce;
    command.clean_start = true;
    submit(nonce, tap, command);
}

void Taps::subscribe(std::uint64_t nonce, const Tap& tap) {
    Subscribe command;
    command.epoch = tap.epoch;
    for (const std::string& filter : tap.filters) {
        SubscriptionRequest& request = command.filters.emplace_back();
        request.filter = filter;
        request.retain_as_published = true;
        request.retain_handling = tap.retained ? 0 : 2;  // «MQTT 5.0 §3.8.3.1»
    }
    submit(nonce, tap, command);
}

void Taps::close(std::uint64_t owner) {
    for (auto& [nonce, tap] : taps_) {
        if (tap.owner == owner) {
            tap.owner = 0;
            if (tap.epoch != 0) {
                end(nonce, "");
            }
            return;
        }
    }
}

void Taps::end(std::uint64_t nonce, std::string_view why) {
    const auto ended = taps_.extract(nonce);
    if (!ended) {
        return;
    }
    const Tap& tap = ended.mapped();
    if (tap.epoch != 0) {
        submit(nonce, tap, Close{tap.epoch, CloseReason::kNormal, {}});
    }
    if (tap.owner != 0) {
        events_.on_interrupted(tap.owner, why);
    }
}

void Taps::on_result(const CommandTag& tag, ResultCode code, std::string_view detail) {
    const auto found = taps_.find(tag.token);
    if (found == taps_.end() || code == ResultCode::kLater) {
        return;
    }
    Tap& tap = found->second;
    if (code == ResultCode::kOk && tap.epoch != 0 &&
        detail.find_first_not_of('\0') == std::string_view::npos) {
        events_.on_subscribed(tap.owner);
        return;
    }
    if (OpenAnswer answer; code == ResultCode::kOk && tap.epoch == 0 && decode(detail, answer)) {
        tap.epoch = answer.epoch;
        if (tap.owner != 0) {
            subscribe(tag.token, tap);
            return;
        }
    }
    end(tag.token, kNotTaken);
}

void Taps::on_result_lost(const CommandTag& tag, bool) { end(tag.token, kNoLeader); }

void Taps::on_outputs(const StreamOutputs& outputs) {
    for (const Delivery& delivery : outputs.deliveries) {
        const auto found = taps_.find(delivery.nonce);
        if (found == taps_.end() || found->second.owner == 0 || delivery.release) {
            continue;
        }
        if (delivery.n != 0) {
            submitter_.acknowledge(found->second.client_id,
                                   {delivery.epoch, delivery.n, delivery.n}, false);
        }
        if (delivery.ends_page) {  // a stream drops what it cannot take, and says so
            submit(0, found->second, NextPage{delivery.epoch});
        }
        events_.on_message(found->second.owner, outputs.messages[delivery.message],
                           delivery.retain);
    }
    for (const Takeover& takeover : outputs.takeovers) {
        end(takeover.nonce, "somebody ended the subscription's session");
    }
}

void Taps::on_home_lost(GroupId home) {
    for (auto at = taps_.begin(); at != taps_.end();) {
        auto& [nonce, tap] = *at++;
        if (submitter_.home(tap.client_id) == home) {
            tap.epoch = 0;  // the core ends it
            end(nonce, kNoLeader);
        }
    }
}

}  // namespace causeway::live
