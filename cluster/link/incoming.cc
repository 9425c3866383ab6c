#include "cluster/link/incoming.h"

#include <utility>
#include <variant>

#include "cluster/link/handshake.h"
#include "cluster/link/hub.h"

namespace causeway::link {

using wire::FrameType;

Incoming::Incoming(Hub& hub, ConnectionId id, io::StreamPtr stream)
    : hub_(hub),
      id_(id),
      address_(stream->peer_address()),
      stream_(hub.loops.accept(std::move(stream), hub.server, *this)),
      reader_(wire::kHelloBytesMax + 1),
      timer_(hub.loop, [this] { on_timer(); }) {
    timer_.start(hub_.options.times.handshake_ms);
}

void Incoming::on_timer() {
    if (state_ == State::kShaking) {
        ++hub_.accepted.timeouts;
        hub_.accepted.last_refusal = who() + ": no handshake within the time";
        hub_.refused(hub_.accepted.last_refusal);
        close();
    } else if (++silent_ticks_ >= kSilentTicksMax) {
        ++hub_.accepted.silent;
        close();
    } else {
        tick_later();
        if (both_relay(hub_.options, remote_) && stream_->queued_bytes() == 0) {
            stream_->write(wire::alive_frame());
        }
        if (++ticks_ == kSilentTicksMax) {
            hub_.stays(*this);
        }
    }
}

void Incoming::tick_later() {
    const MonoMs silence = remote_.id || splice_ ? hub_.options.times.silence_ms
                                                 : hub_.options.times.caller_silence_ms;
    timer_.start(hub_.until_tick(silence));
}

void Incoming::on_open(Transport::PeerCertificateName name) {
    if (!name) {
        return refuse(name.error().certificate, name.error().why);
    }
    certified_ = std::move(*name);
}

bool Incoming::is_still_trusted() const {
    return state_ == State::kUp && certified_.is_trusted_by(hub_.server.get());
}

void Incoming::on_bytes(std::string_view bytes) {
    silent_ticks_ = 0;
    if (splice_) {
        if (!splice_->forward(bytes)) {
            close();
        }
        return;
    }
    bytes_received += bytes.size();
    const bool good = reader_.feed(bytes, [this](std::uint8_t type, SharedBytes body) {
        return on_frame(type, std::move(body));
    });
    if (good || splice_ || state_ == State::kClosed) {
        return;
    }
    if (state_ == State::kShaking) {
        refuse(false, "what it sent is no handshake");
    } else {
        close_malformed("it sent bytes that are no frames, or a frame out of place");
    }
}

// False: the connection is closed, is to be closed, or carries no more frames for this node.
bool Incoming::on_frame(std::uint8_t type, SharedBytes body) {
    if (state_ == State::kShaking) {
        return type == static_cast<std::uint8_t>(FrameType::kHello) && on_hello(body);
    }
    ++frames_received;
    if (type == static_cast<std::uint8_t>(FrameType::kCall)) {
        return on_call(type, body);
    }
    if (!wire::is_known(type)) {
        return type != static_cast<std::uint8_t>(FrameType::kHello);
    }
    if (!remote_.id || type == static_cast<std::uint8_t>(FrameType::kReply)) {
        return false;
    }
    hub_.events.on_frame(remote_.id, type, std::move(body));
    return state_ == State::kUp;
}

bool Incoming::on_hello(const SharedBytes& body) {
    auto remote = check_hello(hub_.options, certified_.node, body.view());
    if (!remote) {
        refuse(false, remote.error().why);
        return false;
    }
    if (remote->id && !hub_.knows(remote->id, remote->name)) {
        hub_.events.on_unknown(*remote);
        refuse(false, "it is not a member as node " + std::to_string(remote->id.value()));
        return false;
    }
    if (remote->relay_to) {
        relay_for(*remote);
        return false;
    }
    remote_ = std::move(*remote);
    state_ = State::kUp;
    reader_.set_limit(wire::kFrameBytesMax);
    tick_later();
    stream_->write(hello_of(hub_.options, hub_.port()));
    hub_.came_up(*this);
    return state_ == State::kUp;
}

// The dialer names a member and never an address, so it reaches only what this node has a link to.
// A request for a node that is down is usual, and is worth no line in the log.
void Incoming::relay_for(const Remote& dialer) {
    const auto peer = hub_.neighbour(dialer.relay_to);
    if (!dialer.id || !peer || hub_.accepted.relayed >= hub_.options.relayed_max) {
        return close();
    }
    state_ = State::kRelaying;
    splice_ = std::make_unique<RelayForwarder>(hub_, *stream_, peer->dialed_address, [this] { close(); });
    tick_later();
}

bool Incoming::on_call(std::uint8_t type, const SharedBytes& body) {
    auto frame = wire::decode(type, body);
    if (!frame) {
        return false;
    }
    hub_.events.on_call(id_, remote_, std::move(*std::get_if<wire::Call>(&*frame)));
    return state_ == State::kUp;
}

bool Incoming::reply(const wire::Reply& reply) {
    if (state_ != State::kUp) {
        return false;
    }
    std::string frame;
    append(reply, frame);
    if (stream_->queued_bytes() + frame.size() > hub_.options.queue_bytes_max) {
        ++hub_.accepted.overflows;
        hub_.close_later(id_, "it does not read its replies");
        return false;
    }
    stream_->write(frame);
    return true;
}

void Incoming::refuse(bool certificate, std::string_view why) {
    ++(certificate ? hub_.accepted.certificates_refused : hub_.accepted.handshakes_refused);
    hub_.accepted.last_refusal = who() + ": " + std::string(why);
    std::string frame;
    append(wire::Reply{0, false, std::string(why)}, frame);
    stream_->write(frame);
    stream_->close_after_flush();
    stream_.reset();
    hub_.refused(hub_.accepted.last_refusal);
    close();
}

void Incoming::on_end(io::StreamEnd end, const std::string& why) {
    if (state_ == State::kShaking) {
        const bool certificate = end == io::StreamEnd::kTlsFailed && is_about_certificate(why);
        ++(certificate ? hub_.accepted.certificates_refused : hub_.accepted.handshakes_refused);
        hub_.accepted.last_refusal = who() + ": " + why;
        hub_.refused(hub_.accepted.last_refusal);
    }
    close();
}

void Incoming::close_malformed(std::string_view why) {
    if (state_ != State::kUp) {
        return;
    }
    ++hub_.accepted.malformed;
    hub_.accepted.last_refusal = who() + ": " + std::string(why);
    hub_.refused(hub_.accepted.last_refusal);
    close();
}

void Incoming::close() {
    if (state_ == State::kClosed) {
        return;
    }
    state_ = State::kClosed;
    splice_.reset();
    stream_.reset();
    timer_.stop();
    hub_.retire(*this);
}

std::string Incoming::who() const {
    return "connection from " + address_ +
           (certified_.node.empty() ? "" : " (node " + certified_.node + ")");
}

}  // namespace causeway::link
