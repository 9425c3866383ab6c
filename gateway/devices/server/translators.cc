#include "gateway/devices/server/translators.h"

#include <algorithm>
#include <utility>

#include "gateway/devices/coap/translator.h"
#include "gateway/devices/device_http/translator.h"

namespace causeway::net {

void set_protocol(std::string_view name, std::optional<bool> proves_addresses,
                  transport::ListenerOptions& options) {
    options.translated = name;
    options.datagrams = options.policy.replaces_idle = name == "coap";
    if (options.datagrams && options.tls == nullptr) {
        using Proof = DatagramGate::Proof;
        options.gate = {coap::claim_of, coap::turn_away,
                        !proves_addresses   ? Proof::kForMuch
                        : *proves_addresses ? Proof::kAlways
                                            : Proof::kNever};
    }
}

Translators::Translators(io::Loop& loop, absl::AnyInvocable<void(std::uint64_t nonce)> due)
    : loop_(loop), timers_(loop, {100, 1024}, std::move(due)) {}

void Translators::add(const transport::Channel& channel, std::uint32_t packet_bytes_max,
                      std::uint64_t seed) {
    const transport::ListenerOptions& options = channel.listener().options;
    std::unique_ptr<translation::Translator>& made = all_[channel.nonce()].translator;
    if (options.translated == "coap") {
        made = std::make_unique<coap::Translator>(packet_bytes_max, options.tls != nullptr, seed);
    } else {
        made = std::make_unique<device_http::Translator>(packet_bytes_max, &options.origins,
                                                         options.translated.empty());
    }
}

void Translators::remove(std::uint64_t nonce) {
    if (const auto gone = all_.extract(nonce)) {
        timers_.cancel(gone.mapped().timer);
    }
}

// A timer that comes early does no harm, so a later deadline leaves it alone.
void Translators::arm(std::uint64_t nonce, Entry& entry, MonoMs at) {
    if (at != 0 && (entry.timer_at == 0 || at < entry.timer_at)) {
        timers_.cancel(entry.timer);
        entry.timer_at = at;
        entry.timer = timers_.arm_after(at - std::min(at, loop_.now_ms()), nonce);
    }
}

void Translators::perform(transport::Channel& channel, Entry& entry, bool can_step) {
    transport::stage::Online* online = channel.online();
    for (const std::string& reply : output_.replies) {
        channel.write_answer(reply);
        if (online != nullptr) {
            online->bytes_out += reply.size();
        }
    }
    output_.replies.clear();
    if (auto file = std::exchange(output_.file, std::nullopt); file && files_ != nullptr) {
        files_->on_file_request(channel.nonce(), std::move(*file));
    }
    entry.packets += output_.packets;
    output_.packets.clear();
    arm(channel.nonce(), entry,
        can_step || entry.packets.empty() ? entry.translator->deadline() : 1);
}

std::string Translators::take(transport::Channel& channel, std::string_view bytes) {
    Entry& entry = all_.at(channel.nonce());
    translation::Translator& translator = *entry.translator;
    translator.take(bytes, loop_.now_ms(), output_);
    const std::size_t held = translator.held_bytes();
    if (channel.standing() == transport::Standing::kHalfOpen && output_.packets.empty() &&
        !channel.listener().services.admission.keep_early(channel.nonce(), held) &&
        held > kEarlySmall) {
        translator.refuse({503, "too many large requests wait for their login: try again"},
                          output_);
    }
    perform(channel, entry, true);
    return std::exchange(entry.packets, {});
}

std::string Translators::on_timer(transport::Channel& channel) {
    Entry& entry = all_.at(channel.nonce());
    entry.timer = {};
    entry.timer_at = 0;
    entry.translator->on_timer(loop_.now_ms(), output_);
    perform(channel, entry, true);
    return std::exchange(entry.packets, {});
}

void Translators::answer(transport::Channel& channel, std::string_view packets) {
    Entry& entry = all_.at(channel.nonce());
    entry.translator->answer(packets, loop_.now_ms(), output_);
    perform(channel, entry, false);
}

void Translators::on_proven(transport::Channel& channel) {
    Entry& entry = all_.at(channel.nonce());
    entry.translator->on_proven(loop_.now_ms());
    perform(channel, entry, false);
}

void Translators::keep_for(transport::Channel& channel, std::uint32_t seconds) {
    Entry& entry = all_.at(channel.nonce());
    entry.translator->keep_for(seconds);
    perform(channel, entry, false);
}

void Translators::on_file_sent(transport::Channel& channel, bool keeps_alive) {
    Entry& entry = all_.at(channel.nonce());
    entry.translator->on_file_sent(keeps_alive, loop_.now_ms(), output_);
    perform(channel, entry, true);
}

void Translators::end_input(const transport::Channel& channel) {
    all_.at(channel.nonce()).translator->end_input();
}

std::size_t Translators::queued_bytes(const transport::Channel& channel) const {
    const auto found = all_.find(channel.nonce());
    return found == all_.end() ? 0 : found->second.translator->queued_bytes();
}

std::size_t Translators::held_bytes(const transport::Channel& channel) const {
    const auto found = all_.find(channel.nonce());
    return found == all_.end() ? 0 : found->second.translator->held_bytes();
}

void Translators::bound(const std::vector<std::uint64_t>& nonces) {
    std::vector<std::pair<MonoMs, std::uint64_t>> ranked;
    for (const std::uint64_t nonce : nonces) {
        const auto found = all_.find(nonce);
        if (const MonoMs rank = found == all_.end() ? 0 : found->second.translator->rank();
            rank != 0) {
            ranked.emplace_back(rank, nonce);
        }
    }
    std::ranges::sort(ranked, std::greater());
    for (std::size_t i = 0; i < ranked.size(); ++i) {
        if (i < kSilentMax && ranked[i].first + coap::Translator::kIdleMs > loop_.now_ms()) {
            continue;
        }
        Entry& entry = all_.at(ranked[i].second);
        entry.translator->end_input();
        arm(ranked[i].second, entry, 1);
    }
}

bool Translators::end_if_over(std::uint64_t nonce, session::Session& session,
                              session::Effects& out) {
    const auto found = all_.find(nonce);
    if (found == all_.end() || !found->second.translator->is_over()) {
        return false;
    }
    session.on_last_word(found->second.translator->fault(), out);
    remove(nonce);
    return true;
}

}  // namespace causeway::net
