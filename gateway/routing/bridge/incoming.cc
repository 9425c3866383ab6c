#include "gateway/routing/bridge/incoming.h"

#include <algorithm>
#include <utility>

#include "core/base/random.h"
#include "rules/sink/http_response.h"
#include "rules/sink/http_secrets.h"

namespace causeway::bridge {
namespace {

constexpr MonoMs kLogEveryMs = 60'000;
// A connection that ends sooner counts as a failure, so two clients with one id do not race.
constexpr MonoMs kLastingMs = 10'000;

}  // namespace

Incoming::Incoming(Parts parts, std::uint32_t number, IncomingOptions options,
                   std::vector<std::string> former)
    : parts_(std::move(parts)),
      number_(number),
      options_(std::move(options)),
      former_(std::move(former)),
      intake_(parts_.here, number, options_.destination.settings, parts_.status.counts) {}

Incoming::~Incoming() { share(false); }

void Incoming::share(bool held) {
    if (!parts_.shared || std::exchange(sharing_, held) == held) {
        return;
    }
    if (held) {
        parts_.shared->hold([&loop = parts_.loop] { loop.post([&loop] { loop.again(); }); });
    } else {
        parts_.shared->hold(nullptr);
        parts_.shared->lost(nullptr);
    }
}

void Incoming::disconnect() {
    if (parts_.shared && connection_ && parts_.shared->lost(connection_.get())) {
        retry_at_ = failures_ = 0;
        parts_.loop.again();
    }
    connection_.reset();
    subscriptions_.reset();
}

void Incoming::step(bool wanted) {
    const MonoMs now = parts_.loop.now_ms();
    IncomingStatus& status = parts_.status;
    status.wanted = wanted;
    share(wanted);
    if (wanted) {
        intake_.step(connection_.get(), now);
        keep_connected(now);
    } else {
        disconnect();
        intake_.clear();
        retry_at_ = failures_ = 0;
        status.failing_since.reset();
    }
    status.connected = subscriptions_ && subscriptions_->answered();
    if (intake_.refused()) {
        report(rules::to_retry("full: this hub cannot store a message",
                               "see causeway alarm list; it waits at the other broker"),
               now);
    } else if (subscriptions_ && status.connected) {
        former_.clear();
        report(subscriptions_->refusal(), now);
    }
}

// What came on a lost connection is published before the next one begins. So an acknowledgement
// never goes to another connection, and what the broker sends again does not pile up here.
void Incoming::keep_connected(MonoMs now) {
    if (!connection_ && intake_.empty() && now >= retry_at_) {
        const Login login{rules::incoming_client_id(options_.destination.settings), true,
                          parts_.here.packet_bytes_max};
        Listener& listener = *this;
        connection_ =
            std::make_unique<Connection>(parts_.loop, options_.destination, login, listener);
        subscriptions_.emplace(rules::ways_in(options_.destination.settings));
    }
    if (!connection_) {
        return;
    }
    connection_->hold(intake_.full());
    connection_->tick();
    if (connection_->end()) {
        report(connection_->end(), now);
        const bool asked = subscriptions_ && subscriptions_->asked();
        failures_ = asked && now - connected_at_ >= kLastingMs ? 0 : failures_;
        back_off(now);
        disconnect();
    } else if (connection_->works()) {
        keep_subscribed(now);
        // Packet ids are the subscriptions' until those are answered.
        if (parts_.shared && subscriptions_ && subscriptions_->answered() &&
            !parts_.shared->step(*connection_, connected_at_, now)) {
            disconnect();
        }
    }
}

// It subscribes even if the session is there, which a broker may have restored from an older state.
void Incoming::keep_subscribed(MonoMs now) {
    if (!subscriptions_) {
        return;
    }
    if (!subscriptions_->asked()) {
        note_session(now);
        subscriptions_->ask(*connection_, connection_->offer(), former_);
        connected_at_ = now;
        retry_at_ = now + options_.retry_initial_ms;
    } else if (now >= retry_at_ && subscriptions_->answered() && subscriptions_->refusal() &&
               !(parts_.shared && parts_.shared->busy())) {
        subscriptions_->ask(*connection_, connection_->offer(), {});
        back_off(now);
    }
}

void Incoming::note_session(MonoMs now) {
    const rules::SinkSettings& settings = options_.destination.settings;
    IncomingStatus& status = parts_.status;
    const std::string name = rules::incoming_client_id(settings) + "@" + settings.text("host") +
                             ":" + settings.text("port");
    const bool takes_in = !settings.topic_maps("in").empty();
    const bool had_one = std::exchange(status.session, takes_in ? name : "") == name;
    if (!takes_in || !had_one || connection_->session_present()) {
        return;
    }
    ++status.sessions_lost;
    status.last_error =
        "incoming session lost: the broker no longer had it, so messages of the time without a "
        "connection may be missing; let the broker keep sessions on disk, and for longer";
    status.last_error_at = now;
    parts_.log("sink " + options_.destination.sink + ": " + status.last_error);
}

void Incoming::back_off(MonoMs now) {
    const MonoMs full = std::min<MonoMs>(
        MonoMs{options_.retry_initial_ms} << std::min(failures_++, 30U), options_.retry_max_ms);
    retry_at_ = now + full - Random(now).below(full / 2 + 1);
}

void Incoming::report(const std::optional<rules::DeliveryOutcome>& trouble, MonoMs now) {
    IncomingStatus& status = parts_.status;
    const std::string& sink = options_.destination.sink;
    if (!trouble) {
        status.failing_since.reset();
        if (std::exchange(said_failing_, false)) {
            parts_.log("sink " + sink + ": messages come in again");
        }
        return;
    }
    const auto shown = [this](const std::string& text) {
        return rules::printable_reason(rules::without_secrets(text, options_.destination.secrets));
    };
    status.failing_since = status.failing_since.value_or(now);
    status.last_error = "incoming " + shown(trouble->reason) + "; " + shown(trouble->detail);
    status.last_error_at = now;
    if (now >= failures_quiet_until_) {
        failures_quiet_until_ = now + kLogEveryMs;
        said_failing_ = true;
        parts_.log("sink " + sink + ": " + status.last_error);
    }
}

void Incoming::log_dropped(std::string_view topic, std::string_view why) {
    IncomingStatus& status = parts_.status;
    status.last_error = "incoming message dropped: " + std::string(why) + "; its topic there is " +
                        rules::printable_reason(topic);
    status.last_error_at = parts_.loop.now_ms();
    if (status.last_error_at >= drops_quiet_until_) {
        drops_quiet_until_ = status.last_error_at + kLogEveryMs;
        parts_.log("sink " + options_.destination.sink + ": " + status.last_error + " (" +
                   std::to_string(status.counts.dropped) + " so far)");
    }
}

void Incoming::on_packet(const mqtt::Packet& packet) {
    if (const auto* publish = std::get_if<mqtt::Publish>(&packet)) {
        if (subscriptions_ && subscriptions_->is_further_copy(*publish)) {
            intake_.pass_over(*publish);
        } else if (const auto why = intake_.take(*publish, parts_.loop.now_ms()); !why.empty()) {
            log_dropped(publish->topic, why);
        }
    } else if (const auto* pubrel = std::get_if<mqtt::Pubrel>(&packet)) {
        connection_->send(mqtt::Pubcomp{.packet_id = pubrel->packet_id});
    } else if (subscriptions_ && !(parts_.shared && parts_.shared->take(packet, *connection_))) {
        subscriptions_->take(packet, *connection_);
    }
    connection_->hold(intake_.full());
}

void Incoming::on_unfit(const mqtt::Publish& head, std::string_view why) {
    intake_.drop(head);
    log_dropped(head.topic, why);
}

void Incoming::on_result(const CommandTag& tag, std::optional<ResultCode> code) {
    if (tag.generation == number_) {
        intake_.on_result(tag.token, code, parts_.loop.now_ms());
    }
}

}  // namespace causeway::bridge
