#include "gateway/streams/listener/connection.h"

#include <utility>

namespace causeway::kafka {
namespace {

// Encrypting and sending a whole fetch at once would hold up the loop's devices for milliseconds.
constexpr std::size_t kSentInTurnBytes = 256U << 10;
static_assert(kSentInTurnBytes > io::kWritableMarkBytes, "or on_writable() would not come");

constexpr std::string_view kLargestOwner =
    "the node is nearly full, and its owner has most of the connections";
constexpr std::string_view kAtQuota = "its token has as many connections as its quota allows";

std::string_view cause_of(broker::Ending ending) {
    switch (ending) {
        case broker::Ending::kLeft:
            break;
        case broker::Ending::kMalformed:
            return "its Kafka request is not understood";
        case broker::Ending::kTooLarge:
            return "its Kafka request is too large";
        case broker::Ending::kLoginRefused:
            return "its Kafka login has failed";
        case broker::Ending::kUnanswerable:
            return "its Kafka request cannot be answered";
        case broker::Ending::kTooSlow:
            return "it is too slow for the other Kafka clients";
    }
    return {};
}

}  // namespace

Connection::Connection(LoopParts& parts, const broker::Cluster& cluster, std::uint64_t nonce,
                       transport::Lobby::Guest guest)
    : parts_(parts),
      services_(guest.listener->services),
      host_(std::move(guest.host)),
      channel_(*this, *guest.listener, nonce, std::move(guest.stream), {}),
      began_at_(services_.loop.now_ms()),
      active_at_(began_at_),
      trust_changes_(parts.trust_changes),
      machine_(parts.machines, cluster, *this, guest.listener->options.policy.anonymous) {
    who_.role = access::Role::kApp;
    if (guest.listener->options.policy.anonymous) {
        who_.id = "anonymous";
        who_.streams = {{"*"}, {"*"}, {"*"}};
    }
}

void Connection::start() {
    channel_.start();
    if (!channel_.listener().options.proxy_protocol) {
        check_address();  // before it costs a handshake
    }
    if (channel_.open() && !who_.id.empty() &&
        !services_.authenticator.memberships().has_place_for_nobody()) {
        ++parts_.status.too_many;
        tell(kLargestOwner, who_.id);
        end(false);
    }
}

void Connection::check() {
    if (!channel_.open() || !check_token() || !check_address()) {
        return;
    }
    const MonoMs now = services_.loop.now_ms();
    const transport::KeptCertificate* certificate = channel_.certificate();
    if (channel_.online() == nullptr && now - began_at_ >= parts_.options.login_timeout_ms) {
        ++parts_.status.timed_out;
        tell("it has not logged in to the Kafka listener in time", "see limits.connect_timeout_s");
        end(false);
    } else if (machine_.idle() && now - active_at_ >= parts_.options.idle_timeout_ms) {
        ++parts_.status.timed_out;
        end(true);
    } else if (certificate != nullptr && certificate->trust.expired()) {
        tell("its certificate has expired", {});
        end(false);
    } else if (std::exchange(trust_changes_, parts_.trust_changes) != parts_.trust_changes) {
        channel_.check_trust();
    }
}

// A lockout is for newcomers. Who has logged in does not suffer from its neighbours.
bool Connection::check_address() {
    if (services_.authenticator.memberships().is_banned(host_, {})) {
        tell("its address is banned from the Kafka listener", "see causeway ban list");
    } else if (channel_.online() == nullptr &&
               parts_.conduct.address_out_ms(host_, services_.loop.now_ms()) != 0) {
        tell("too many Kafka logins from its address have failed", "see auth.address_failures_max");
    } else {
        return true;
    }
    ++parts_.status.kept_out;
    end(false);
    return false;
}

bool Connection::check_token() {
    if (token_id_.empty() ||
        parts_.options.tokens()->live(token_id_, services_.authenticator.memberships().now_s()) !=
            nullptr) {
        return true;
    }
    ++parts_.status.token_ended;
    tell("the token of its Kafka login is revoked or expired", who_.id);
    end(false);
    return false;
}

void Connection::shut_down() {
    set_reading(false);
    shutting_down_ = true;
    on_left(channel_.online() != nullptr ? transport::Leaving::kHalfClosed
                                         : transport::Leaving::kFailed);
}

void Connection::on_bytes(std::string_view bytes) {
    if (channel_.online() != nullptr ? check_token() : check_address()) {
        active_at_ = services_.loop.now_ms();
        machine_.on_bytes(bytes);
    }
}

// These two may come behind the turn's hooks, which send what the machine submits.
void Connection::on_writable() {
    active_at_ = services_.loop.now_ms();
    pass_on(kSentInTurnBytes);
    machine_.on_writable();
    services_.loop.again();
}

void Connection::on_left(transport::Leaving how) {
    if (how == transport::Leaving::kHalfClosed) {
        machine_.on_left();
        services_.loop.again();
    } else {
        end(false);
    }
}

void Connection::write(SharedBytes bytes) {
    if (!channel_.open()) {
        return;
    }
    if (channel_.online() == nullptr && !who_.id.empty()) {
        channel_.step(transport::event::LoggedIn{});
    }
    active_at_ = services_.loop.now_ms();
    held_bytes_ += bytes.size();
    held_.push_back(std::move(bytes));
    pass_on(kSentInTurnBytes);
}

void Connection::pass_on(std::size_t bytes_max) {
    while (!held_.empty() && channel_.open() && channel_.stream().queued_bytes() < bytes_max) {
        SharedBytes part = held_.front().slice(0, bytes_max);
        held_bytes_ -= part.size();
        held_.front() = held_.front().slice(part.size());
        if (held_.front().empty()) {
            held_.pop_front();
        }
        channel_.begin_message(part.size());
        channel_.stream().write(std::move(part));
    }
}

std::size_t Connection::unsent_bytes() const {
    return channel_.open() ? channel_.stream().queued_bytes() + held_bytes_ : 0;
}

void Connection::set_reading(bool reading) {
    if (!channel_.open() || shutting_down_) {
        return;
    }
    if (reading) {
        channel_.stream().resume_reading();
    } else {
        channel_.stream().pause_reading();
    }
}

void Connection::close(broker::Ending ending, std::string_view why) {
    if (channel_.open() && ending != broker::Ending::kLeft) {
        tell(cause_of(ending), why);
    }
    end(ending != broker::Ending::kTooSlow);
}

tl::expected<void, std::string> Connection::log_in(std::string_view /*user*/,
                                                   std::string_view password) {
    const auto tokens = parts_.options.tokens();
    if (tokens == nullptr) {
        end(false);  // clients come back after a lost connection, but not after a refusal
        return tl::unexpected<std::string>("the node does not know the tokens yet");
    }
    const access::Token* token =
        tokens->find(password, services_.authenticator.memberships().now_s());
    if (token == nullptr) {
        parts_.conduct.strike_once(password, host_, services_.loop.now_ms());
        return tl::unexpected<std::string>(
            "the password must be a token of `causeway token create`, and this one is not known, "
            "revoked or expired");
    }
    who_ = access::principal_of(*token);
    token_id_ = token->id;
    owner_ = owner_for_caller(who_.id);
    const auth::Denial full = services_.authenticator.memberships().enter_owner(owner_, 0, place_);
    if (full != auth::Denial::kNone) {
        ++parts_.status.too_many;
        tell(full == auth::Denial::kNodeShare ? kLargestOwner : kAtQuota, who_.id);
        end(false);  // as above
        return tl::unexpected<std::string>("the token has too many connections");
    }
    return {};
}

MonoMs Connection::pay(std::uint64_t records, std::uint64_t bytes) {
    const auto catalogue = services_.authenticator.memberships().known_catalogue();
    auth::RateBook* rates = parts_.options.rates;
    if (catalogue == nullptr || rates == nullptr) {
        return 0;
    }
    const MonoMs wait_ms =
        rates->pay_within(catalogue->quota(owner_), {records, bytes}, services_.loop.now_ms());
    if (wait_ms != 0 && records != 0) {
        rates->count_hit(owner_);
    }
    return wait_ms;
}

bool Connection::may(broker::Right right, std::string_view name) const {
    switch (right) {
        case broker::Right::kRead:
            return access::may_read_stream(who_, name);
        case broker::Right::kWrite:
            return access::may_write_stream(who_, name);
        case broker::Right::kAdminister:
            return access::may_manage_stream(who_, name);
        case broker::Right::kUseGroup:
            return access::may_use_group(who_, name);
    }
    return false;
}

bool Connection::on_administered(std::string_view api, std::string_view name) {
    return parts_.options.audit({who_.id, host_, std::string(api), std::string(name)});
}

void Connection::tell(std::string_view cause, std::string_view more) const {
    if (services_.refusals == nullptr) {
        return;
    }
    if (channel_.in<transport::stage::Online>()) {
        services_.refusals->closed(host_, machine_.client(), cause, more, services_.loop.now_ms());
    } else {
        services_.refusals->refused(host_, machine_.client(), cause, more, services_.loop.now_ms());
    }
}

void Connection::end(bool flush) {
    if (!channel_.open()) {
        return;
    }
    pass_on(flush ? SIZE_MAX : 0);
    channel_.close(flush);
    channel_.step(transport::event::Over{});
    channel_.retire();
    parts_.ended.push_back(channel_.nonce());
    services_.loop.again();
}

}  // namespace causeway::kafka
