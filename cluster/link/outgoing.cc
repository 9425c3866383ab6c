#include "cluster/link/outgoing.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "cluster/link/handshake.h"
#include "cluster/link/hub.h"
#include "core/base/node_name.h"
#include "core/io/address.h"

namespace causeway::link {

using wire::FrameType;

constexpr MonoMs kTellUnresolvedMs = 60'000;
// A peer that so many relays in a row do not reach is probably down, and is asked for less often.
constexpr std::size_t kQuickRelayTries = 8;
constexpr MonoMs kSlowRelayFactor = 10;

Outgoing::Outgoing(Hub& hub, const PeerAddress& address, Route route)
    : hub_(hub),
      address_(address),
      route_(route),
      wanted_(address.dialed && route == Route::kDirect),
      backoff_ms_(hub.options.times.backoff_min_ms),
      timer_(hub.loop, [this] { on_timer(); }) {
    if (route == Route::kDirect && !address.name.empty()) {
        detour_ = std::make_unique<Outgoing>(hub, address, Route::kRelayed);
    }
    dial();
}

std::vector<Place> Outgoing::places() const {
    std::vector<Place> all;
    const auto add = [&all](const Place& place) {
        if (place.port != 0 && std::find(all.begin(), all.end(), place) == all.end()) {
            all.push_back(place);
        }
    };
    add(told_);
    add({address_.host, address_.port});
    for (const Place& other : address_.others) {
        add(other);
    }
    return all;
}

void Outgoing::dial() {
    if (!wanted_) {
        return;
    }
    if (route_ == Route::kRelayed) {
        return dial_relay();
    }
    want_detour(true);
    const auto all = places();
    if (all.empty()) {
        return wait();
    }
    next_ = next_ < all.size() ? next_ : 0;
    place_ = all[next_];
    if (io::normal_address(place_.host)) {
        return connect({place_.host});
    }
    if (std::exchange(looked_up_, place_.host) != place_.host) {
        addresses_.clear();
        lookup_.reset();
    }
    if (!lookup_) {
        lookup_ = std::make_unique<io::NameLookup>(
            hub_.loop, looked_up_, [this](auto found) { on_resolved(std::move(found)); });
    }
    state_ = State::kResolving;
    timer_.start(hub_.options.times.handshake_ms);
}

// Each pair of nodes begins with another relay, which spreads the load.
void Outgoing::dial_relay() {
    const std::vector<DirectlyLinkedPeer> relays = hub_.relays();
    const std::size_t turn = hub_.options.self.value() + address_.id.value() + relays_tried_++;
    if (relays.empty()) {
        return wait();
    }
    first_hop_ = relays[turn % relays.size()];
    await_handshake(std::make_unique<RelayTunnel>(hub_, first_hop_, address_.id, *this));
}

void Outgoing::want_detour(bool wanted) {
    if (detour_) {
        detour_->want(wanted);
    }
}

// A resolver that fails or is slow must not part nodes that have not moved, so the addresses of
// before are tried then. Whoever answers there shows its certificate all the same.
void Outgoing::on_resolved(Result<std::vector<std::string>> found) {
    lookup_.reset();
    if (found) {
        addresses_ = std::move(*found);
        tell_unresolved_at_ = 0;
    }
    if (state_ != State::kResolving) {
        return;
    }
    if (found) {
        return connect(addresses_);
    }
    const std::string why = "the name does not resolve (" + found.error().message +
                            "); it is tried again, and if this lasts, check its spelling and DNS";
    note_error(why);
    if (addresses_.empty()) {
        ++counters_.failures;
        close(why);
    } else {
        connect(addresses_);
    }
    if (const MonoMs now = hub_.loop.now_ms(); now >= tell_unresolved_at_) {
        tell_unresolved_at_ = now + kTellUnresolvedMs;
        hub_.refused(counters_.last_error);
    }
}

void Outgoing::connect(std::vector<std::string> addresses) {
    untried_ = std::move(addresses);
    connect_next();
}

void Outgoing::connect_next() {
    first_hop_ = {address_.name, {std::move(untried_.front()), place_.port}};
    untried_.erase(untried_.begin());
    await_handshake(hub_.connect(first_hop_.dialed_address, hub_.client, *this));
}

void Outgoing::await_handshake(std::unique_ptr<Transport> stream) {
    state_ = State::kConnecting;
    // Until it is open the peer sends its hello, or a refusal in words.
    reader_ = wire::FrameReader(wire::kHelloBytesMax + 1);
    stream_ = std::move(stream);
    timer_.start(hub_.options.times.handshake_ms);
}

void Outgoing::on_timer() {
    if (state_ == State::kWaiting) {
        untried_.empty() ? dial() : connect_next();
    } else if (state_ == State::kResolving && !addresses_.empty()) {
        connect(addresses_);  // the lookup goes on, for the next try
    } else if (state_ == State::kConnecting) {
        ++counters_.timeouts;
        close("no answer within " + std::to_string(hub_.options.times.handshake_ms) + " ms");
    } else if (is_open() && ++silent_ticks_ >= kSilentTicksMax) {
        close_and_tell("no sign of life for " + std::to_string(hub_.options.times.silence_ms) +
                       " ms");
    } else if (is_open()) {
        timer_.start(hub_.until_tick(hub_.options.times.silence_ms));
    }
}

void Outgoing::hurry(const Place& place) {
    if (detour_ && detour_->wanted_ && detour_->state_ == State::kWaiting &&
        detour_->relays_tried_ >= kQuickRelayTries) {
        detour_->try_again_now();
    }
    if (place.port != 0 && place != told_) {
        told_ = place;
        next_ = 0;
    }
    const bool elsewhere = told_.port != 0 && place_ != told_;
    if (state_ == State::kWaiting || (!is_open() && elsewhere)) {
        try_again_now();
    }
}

void Outgoing::set_address(const PeerAddress& address) {
    address_ = address;
    if (state_ != State::kOpen) {
        next_ = 0;
        try_again_now();
    }
}

void Outgoing::want(bool wanted) {
    if (std::exchange(wanted_, wanted) == wanted) {
        return;
    }
    if (wanted) {
        return try_again_now();
    }
    want_detour(false);
    const bool was_open = is_open();
    stream_.reset();
    untried_.clear();
    state_ = State::kWaiting;
    timer_.stop();
    if (was_open) {
        hub_.events.on_disconnected(address_.id);
    }
}

void Outgoing::try_again_now() {
    stream_.reset();
    untried_.clear();
    backoff_ms_ = hub_.options.times.backoff_min_ms;
    relays_tried_ = 0;
    route_ == Route::kDirect ? dial() : wait();
}

void Outgoing::on_open(Transport::PeerCertificateName name) {
    if (!name) {
        return refuse(name.error().certificate, name.error().why);
    }
    if (!address_.name.empty() && !certifies_node(name->node, address_.name)) {
        return refuse(true, "its certificate is " + name->node + "'s");
    }
    if (is_relayed()) {
        hub_.refused("node " + address_.name + " is reached directly again");
    }
    want_detour(false);
    certified_ = std::move(*name);
    stream_->write(hello_of(hub_.options, hub_.port()));
}

void Outgoing::on_bytes(std::string_view bytes) {
    silent_ticks_ = 0;
    const bool good = reader_.feed(
        bytes, [this](std::uint8_t type, const SharedBytes& body) { return on_frame(type, body); });
    if (good || stream_ == nullptr) {
        return;
    }
    constexpr std::string_view kWhy = "it sent bytes that are no handshake and no reply";
    if (is_open()) {
        close_and_tell(kWhy);
    } else {
        refuse(false, kWhy);
    }
}

// False: the connection is closed, or is to be.
bool Outgoing::on_frame(std::uint8_t type, const SharedBytes& body) {
    if (type == static_cast<std::uint8_t>(FrameType::kHello)) {
        return state_ == State::kConnecting && on_hello(body);
    }
    auto frame = type == static_cast<std::uint8_t>(FrameType::kReply) ? wire::decode(type, body)
                                                                      : std::nullopt;
    if (!frame) {
        return !wire::is_known(type) && state_ == State::kOpen;
    }
    auto& reply = *std::get_if<wire::Reply>(&*frame);
    if (state_ == State::kConnecting) {
        return on_refusal(reply.body);
    }
    hub_.events.on_reply(address_.id, std::move(reply));
    return stream_ != nullptr;
}

bool Outgoing::on_hello(const SharedBytes& body) {
    auto remote = check_hello(hub_.options, certified_.node, body.view());
    if (!remote) {
        refuse(false, remote.error().why);
        return false;
    }
    if (!address_.name.empty() && remote->id != address_.id) {
        refuse(false, "it says it is node " + std::to_string(remote->id.value()));
        return false;
    }
    if (!address_.name.empty() && remote->name != address_.name) {
        refuse(false, "it says it is " + remote->name);
        return false;
    }
    remote->id = address_.id;
    untried_.clear();
    state_ = State::kOpen;
    opened_ms_ = hub_.loop.now_ms();
    timer_.stop();
    both_relay_ = both_relay(hub_.options, *remote);
    if (both_relay_) {
        timer_.start(hub_.until_tick(hub_.options.times.silence_ms));
    }
    if (route_ == Route::kRelayed) {
        relays_tried_ = 0;
        hub_.refused("node " + address_.name + " is not reached directly, so " + first_hop_.node_name +
                     " relays; if this lasts, check the network between this node and " +
                     address_.name);
    }
    reader_.set_limit(wire::kFrameBytesMax);
    ++counters_.connects;
    hub_.events.on_connected(*remote);
    return stream_ != nullptr;
}

bool Outgoing::on_refusal(std::string_view why) {
    ++counters_.handshakes_refused;
    const std::string line = "it refused us: " + std::string(why.substr(0, 200));
    close(line);
    hub_.refused(counters_.last_error);
    return false;
}

void Outgoing::refuse(bool certificate, std::string_view why) {
    ++(certificate ? counters_.certificates_refused : counters_.handshakes_refused);
    close_and_tell(why);
    hub_.refused(counters_.last_error);
}

void Outgoing::on_end(io::StreamEnd end, const std::string& why) {
    if (end == io::StreamEnd::kTlsFailed && state_ == State::kConnecting) {
        return refuse(is_about_certificate(why), "TLS: " + why);
    }
    counters_.failures += state_ == State::kConnecting ? 1 : 0;
    close_and_tell(why);
}

bool Outgoing::has_room(std::size_t bytes) {
    if (state_ != State::kOpen) {
        return false;
    }
    if (stream_->queued_bytes() + bytes <= hub_.options.queue_bytes_max) {
        counters_.bytes_sent += bytes;
        return true;
    }
    ++counters_.overflows;
    close("more than " + std::to_string(hub_.options.queue_bytes_max) + " bytes were queued");
    hub_.disconnected_later(address_.id);
    return false;
}

bool Outgoing::send(std::string_view frames) {
    const bool room = has_room(frames.size());
    if (room) {
        stream_->write(frames);
    }
    return room;
}

bool Outgoing::send(absl::Span<const SharedBytes> pieces) {
    std::size_t bytes = 0;
    for (const SharedBytes& piece : pieces) {
        bytes += piece.size();
    }
    const bool room = has_room(bytes);
    for (std::size_t i = 0; room && i < pieces.size(); ++i) {
        stream_->write(pieces[i]);
    }
    return room;
}

std::size_t Outgoing::queued_bytes() const {
    return stream_ != nullptr ? stream_->queued_bytes() : 0;
}

void Outgoing::close_and_tell(std::string_view why) {
    const bool was_open = is_open();
    close(why);
    if (was_open) {
        hub_.events.on_disconnected(address_.id);
    }
}

void Outgoing::begin_again() {
    if (is_open() && certified_.is_trusted_by(hub_.client.get())) {
        return;
    }
    want_detour(false);
    if (state_ != State::kWaiting) {
        close_and_tell("this node reads its certificates again");
    }
    try_again_now();
}

void Outgoing::note_error(std::string_view why) {
    const std::string where = route_ == Route::kRelayed
                                  ? " by way of " + first_hop_.node_name
                                  : " at " + place_.host + ":" + std::to_string(place_.port);
    counters_.last_error =
        "node " + (address_.name.empty() ? std::string("(seed)") : address_.name) + where + ": ";
    counters_.last_error += why;
}

void Outgoing::close(std::string_view why) {
    note_error(why);
    stream_.reset();
    if (route_ == Route::kDirect && (state_ == State::kResolving || state_ == State::kConnecting)) {
        if (!untried_.empty() || ++next_ < places().size()) {
            state_ = State::kWaiting;
            timer_.start(0);
            return;
        }
        next_ = 0;
    }
    if (state_ == State::kOpen) {
        ++counters_.disconnects;
        // A connection that never lasts must not be tried ever so fast.
        if (hub_.loop.now_ms() - opened_ms_ >= hub_.options.times.backoff_max_ms) {
            backoff_ms_ = hub_.options.times.backoff_min_ms;
        }
    }
    wait();
}

void Outgoing::wait() {
    state_ = State::kWaiting;
    if (route_ == Route::kRelayed) {
        const MonoMs factor = relays_tried_ < kQuickRelayTries ? 1 : kSlowRelayFactor;
        return timer_.start(hub_.options.times.relay_after_ms * factor);
    }
    timer_.start(backoff_ms_ - hub_.random.below(backoff_ms_ / 2 + 1));
    backoff_ms_ = std::min(backoff_ms_ * 2, hub_.options.times.backoff_max_ms);
}

void Outgoing::fill(PeerStatus& status) const {
    status = counters_;
    status.id = address_.id;
    status.name = address_.name;
    status.open = is_open() || is_relayed();
    status.relay = is_relayed() ? detour_->first_hop_.node_name : "";
    status.queued_bytes = is_relayed() ? detour_->queued_bytes() : queued_bytes();
    if (detour_) {
        status.connects += detour_->counters_.connects;
        status.disconnects += detour_->counters_.disconnects;
        status.overflows += detour_->counters_.overflows;
        status.bytes_sent += detour_->counters_.bytes_sent;
    }
}

}  // namespace causeway::link
