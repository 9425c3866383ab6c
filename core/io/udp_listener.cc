#include "core/io/udp_listener.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/encoding.h"
#include "core/crypto/crypto.h"
#include "core/io/dtls.h"

namespace causeway::io {
namespace {

constexpr MonoMs kCookieMs = 60'000;
constexpr std::size_t kCookieBytes = 8;
constexpr std::size_t kKeptBytesMax = 32U << 10;
constexpr std::size_t kKeptDatagramsMax = 32;
constexpr MonoMs kFlightsMs = 500;
constexpr MonoMs kAnswerMs = 1'000;
constexpr MonoMs kProofMs = 5'000;
constexpr std::size_t kAskedMax = 256;

}  // namespace

class UdpListener::Peer final : public Stream {
public:
    Peer(UdpListener& listener, const UdpWay& way, std::string_view hello_random,
         std::uint64_t login = 0)
        : listener_(listener),
          way_(way),
          hello_random_(hello_random),
          login_(login),
          heard_at_(listener.loop_.now_ms()) {}

    [[nodiscard]] std::string_view key() const { return way_.bytes(); }
    [[nodiscard]] std::string_view hello_random() const { return hello_random_; }

    // A datagram with this login has come. False: it is of another client, who gets the address.
    bool keeps_address(std::uint64_t login) {
        const MonoMs now = listener_.loop_.now_ms();
        if (login != 0 && login != login_) {
            if (now >= heard_at_ + kHeldMs || login_ != 0) {
                return now < heard_at_ + kHeldMs;
            }
            login_ = login;
        }
        heard_at_ = now;
        return true;
    }
    [[nodiscard]] bool is_proven() const { return !limit_; }
    void begin_limit() {
        limit_ = Limit{listener_.unproven_.insert(listener_.unproven_.end(), this), heard_at_};
        ++listener_.unanswered_;
        listener_.keep_time();
    }
    // Effect: it counts as answered if it has come before `time`. It may want no answer.
    void count_as_answered(MonoMs time) {
        if (limit_ && limit_->since <= time) {
            listener_.unanswered_ -= std::exchange(limit_->is_answered, true) ? 0 : 1;
        }
    }
    void end_limit() {
        if (const auto limit = std::exchange(limit_, std::nullopt)) {
            listener_.unproven_.erase(limit->place);
            listener_.unanswered_ -= limit->is_answered ? 0 : 1;
        }
    }

    void take(std::string_view datagram) {
        if (limit_) {
            limit_->bytes += kAmplificationMax * datagram.size();
        }
        if (reading_ && kept_.empty()) {
            deliver(datagram);
        } else if (kept_.size() < kKeptDatagramsMax && kept_bytes_ < kKeptBytesMax) {
            kept_bytes_ += kept_.emplace_back(datagram).size();
        }
    }
    void take_kept() {
        while (reading_ && !kept_.empty()) {
            const std::string datagram = std::move(kept_.front());
            kept_.erase(kept_.begin());
            kept_bytes_ -= datagram.size();
            deliver(datagram);
        }
    }
    // OpenSSL looks at its clock whenever it is called.
    void repeat_flight() {
        if (reading_) {
            deliver({});
        }
    }
    // Effect: its address is free for another stream.
    void end(StreamEnd how, std::string_view why) {
        leave();
        if (owner_ != nullptr) {
            owner_->on_end(*this, how, why);
        }
    }
    // The same when another client has the address, who must get nothing of this one's.
    void yield() {
        is_mute_ = true;
        end(StreamEnd::kFailed, "another client has taken its place");
    }

    void start(StreamOwner& owner, std::unique_ptr<TlsSession> tls) override {
        CW_CHECK(tls == nullptr, "DTLS begins with its hello");
        owner_ = &owner;
        resume_reading();
    }
    void begin_tls(std::unique_ptr<TlsSession> tls, std::string_view ciphertext) override {
        tls_ = std::move(tls);
        if (!has_left_) {
            listener_.handshaking_.insert(this);
            listener_.keep_time();
            deliver(ciphertext);
        }
    }
    void give_psk(std::string_view key) override {
        if (!has_left_ && !tls_->wanted_psk().empty()) {
            resume_reading();
            step([&](auto sink, std::string& out) { return tls_->give_psk(key, sink, out); });
        }
    }

    using Stream::write;
    void write(std::string_view bytes) override {
        std::string records;
        if (tls_ == nullptr) {
            send(bytes);
        } else if (tls_->write(bytes, records)) {
            send(records);
        }
    }

    void pause_reading() override { reading_ = false; }
    void resume_reading() override {
        if (!has_left_ && !std::exchange(reading_, true) && !kept_.empty()) {
            listener_.woken_.push_back(this);
            listener_.loop_.again();
        }
    }
    [[nodiscard]] std::string peer_address() const override { return way_.peer_address(); }
    [[nodiscard]] std::optional<std::size_t> unread_at_end() const override {
        return has_left_ ? std::optional<std::size_t>(0) : std::nullopt;
    }

private:
    // Of an unproven address.
    struct Limit {
        std::list<Peer*>::iterator place;
        MonoMs since = 0;
        std::size_t bytes = 0;  // that it may still be sent
        bool is_answered = false;
    };

    // Nothing else would tell the client that its keys are of no use any more.
    void close(Closing /*when*/) override {
        owner_ = nullptr;
        if (std::string alert; tls_ != nullptr) {
            tls_->shutdown(alert);  // Without this, OpenSSL would resume the session no more.
            send(has_left_ ? std::string_view() : alert);
        }
        leave();
        listener_.closed_.emplace_back(this);
        listener_.loop_.again();
    }
    void leave() {
        reading_ = false;
        if (!std::exchange(has_left_, true)) {
            listener_.peers_.erase(key());
            listener_.handshaking_.erase(this);
            is_mute_ = is_mute_ || limit_.has_value();
            end_limit();
        }
    }
    void send(std::string_view datagram) {
        if (limit_) {
            count_as_answered(limit_->since);
            if (datagram.size() > limit_->bytes) {
                return;  // The client repeats its request, which makes room.
            }
            limit_->bytes -= datagram.size();
        }
        if (!datagram.empty() && !is_mute_) {
            listener_.socket_->send(way_, datagram);
        }
    }

    void deliver(std::string_view datagram) {
        if (tls_ == nullptr) {
            owner_->on_bytes(*this, datagram);
            return;
        }
        step([&](auto sink, std::string& out) { return tls_->feed(datagram, sink, out); });
        if (!has_left_ && !tls_->wanted_psk().empty()) {
            pause_reading();
            owner_->on_psk(*this, tls_->wanted_psk());
        }
    }

    void step(const auto& feed) {
        std::string records;
        const auto go_on = [&] {
            send_flight(std::exchange(records, {}));
            if (tls_->can_write() && listener_.handshaking_.erase(this) != 0) {
                owner_->on_open(*this);
            }
        };
        const auto sink = [&](std::string_view plaintext) {
            go_on();
            if (!has_left_) {
                owner_->on_bytes(*this, plaintext);
            }
            return !has_left_;
        };
        const TlsStatus status = feed(TlsSession::Sink(sink), records);
        go_on();
        if (!has_left_ && status == TlsStatus::kFailed) {
            end(StreamEnd::kTlsFailed, tls_->error());
        } else if (!has_left_ && status == TlsStatus::kPeerClosed) {
            end(StreamEnd::kPeerClosed, "close_notify");
        }
    }

    // As many whole records in each datagram as fit.
    void send_flight(std::string_view records) {
        std::string datagram;
        for (auto one = take_dtls_record(records); !one.empty(); one = take_dtls_record(records)) {
            if (datagram.size() + one.size() > kDatagramBytes) {
                send(std::exchange(datagram, {}));
            }
            datagram.append(one);
        }
        send(datagram);
    }

    UdpListener& listener_;
    UdpWay way_;
    std::string hello_random_;
    std::uint64_t login_;  // as DatagramClaim has it
    MonoMs heard_at_;
    std::optional<Limit> limit_;
    StreamOwner* owner_ = nullptr;
    std::vector<std::string> kept_;
    std::size_t kept_bytes_ = 0;
    bool reading_ = false;
    bool has_left_ = false;
    bool is_mute_ = false;
};

Result<std::unique_ptr<UdpListener>> UdpListener::listen(Loop& loop, const ListenOptions& options,
                                                         const DatagramGate& gate, Accept accept,
                                                         Unproven unproven) {
    std::unique_ptr<UdpListener> listener(
        new UdpListener(loop, gate, std::move(accept), std::move(unproven)));
    auto socket = UdpSocket::open(
        loop, options, [self = listener.get()](const UdpWay& way, std::string_view datagram) {
            const auto known = self->peers_.find(way.bytes());
            Peer* former = known == self->peers_.end() ? nullptr : known->second;
            self->gate_.read == nullptr ? self->take_secure(way, datagram, former)
                                        : self->take_clear(way, datagram, former);
        });
    if (!socket) {
        return tl::unexpected(socket.error());
    }
    listener->socket_ = std::move(*socket);
    listener->hook_ = loop.at_turn_end([self = listener.get()] { self->end_turn(); });
    return listener;
}

UdpListener::UdpListener(Loop& loop, const DatagramGate& gate, Accept accept, Unproven unproven)
    : loop_(loop),
      gate_(gate),
      accept_(std::move(accept)),
      tell_unproven_(std::move(unproven)),
      timer_(loop, [this] { on_timer(); }) {
    secret_ = crypto::random_bytes(32);
}

UdpListener::~UdpListener() { CW_CHECK(peers_.empty(), "it outlives its streams"); }

UdpListener::Cookies UdpListener::cookies_for(const UdpWay& way, std::string_view salt) const {
    Cookies cookies;
    std::uint64_t period = loop_.now_ms() / kCookieMs;
    for (std::string& cookie : cookies) {
        std::string text(way.bytes());
        ByteWriter(text).u64(period--);
        text.append(salt);
        cookie = crypto::hmac(crypto::Digest::kSha256, secret_, text).substr(0, kCookieBytes);
        CW_CHECK(!cookie.empty());
    }
    return cookies;
}

void UdpListener::reply(const UdpWay& way, std::string_view datagram, std::string_view answer) {
    if (!answer.empty() && answer.size() <= kAmplificationMax * datagram.size()) {
        socket_->send(way, answer);
    }
}

void UdpListener::add(std::unique_ptr<Peer> peer, std::string_view datagram, Peer* former) {
    if (former != nullptr) {
        former->yield();
    }
    if (unproven_.size() > kUnprovenMax) {
        unproven_.front()->yield();
    }
    peers_.emplace(peer->key(), peer.get());
    peer->take(datagram);
    accept_(AnyStreamPtr(peer.release()));
}

void UdpListener::take_secure(const UdpWay& way, std::string_view datagram, Peer* former) {
    const auto hello = read_dtls_hello(datagram);
    // Another hello is that of a client that has begun anew («RFC 6347» §4.2.8).
    if (former != nullptr && (!hello || hello->random == former->hello_random())) {
        return former->take(datagram);
    }
    if (!accepting_ || !hello) {
        return;
    }
    const Cookies cookies = cookies_for(way, hello->random);
    if (std::ranges::count(cookies, hello->cookie) == 0) {
        return reply(way, datagram, hello_verify_request(*hello, cookies.front()));
    }
    add(std::make_unique<Peer>(*this, way, hello->random), datagram, former);
}

void UdpListener::take_clear(const UdpWay& way, std::string_view datagram, Peer* former) {
    using Proof = DatagramGate::Proof;
    DatagramClaim claim = gate_.read(datagram);
    const bool is_known = former != nullptr && former->keeps_address(claim.login);
    if (is_known && (former->is_proven() || !claim.is_request)) {
        return former->take(datagram);
    }
    if (!is_known && !accepting_) {
        return;
    }
    const Cookies cookies = cookies_for(way, {});
    const bool is_proven =
        gate_.proof == Proof::kNever || std::ranges::count(cookies, claim.cookie) != 0;
    // A forged datagram must not end a client that has proven the address.
    const bool has_place =
        is_known || (unanswered_ < kUnansweredMax && (former == nullptr || !former->is_proven()));
    const bool needs_no_proof = gate_.proof == Proof::kForMuch && !claim.wants_much && has_place;
    if (!claim.is_request || !(is_proven || needs_no_proof)) {
        reply(way, datagram, gate_.turn_away(datagram, cookies.front()));
        return claim.is_request ? ask_for_proof(way, std::move(claim.name)) : void();
    }
    if (is_proven && !asked_.empty()) {
        asked_.erase(way.peer_address());
    }
    if (is_known) {
        if (is_proven) {
            former->end_limit();
        }
        return former->take(datagram);
    }
    auto peer = std::make_unique<Peer>(*this, way, std::string_view(), claim.login);
    if (!is_proven) {
        peer->begin_limit();
    }
    add(std::move(peer), datagram, former);
}

// A client that can prove its address does so at once, so only the others are told of.
void UdpListener::ask_for_proof(const UdpWay& way, std::string name) {
    if (asked_.size() == kAskedMax) {
        return tell_unproven_(way.peer_address(), name);
    }
    asked_.try_emplace(way.peer_address(), Asked{loop_.now_ms(), std::move(name)});
    keep_time();
}

void UdpListener::keep_time() {
    if (!timer_.active()) {
        timer_.start(kFlightsMs, kFlightsMs);
    }
}

void UdpListener::end_turn() {
    while (!woken_.empty()) {
        for (Peer* peer : std::exchange(woken_, {})) {
            peer->take_kept();
        }
    }
    closed_.clear();
    socket_->flush();
}

void UdpListener::on_timer() {
    for (Peer* peer : std::vector(handshaking_.begin(), handshaking_.end())) {
        peer->repeat_flight();
    }
    for (auto at = asked_.begin(); at != asked_.end();) {
        if (const auto one = at++; one->second.at + kProofMs <= loop_.now_ms()) {
            tell_unproven_(one->first, one->second.name);
            asked_.erase(one);
        }
    }
    for (auto at = unproven_.rbegin(); at != unproven_.rend() && unanswered_ != 0; ++at) {
        (*at)->count_as_answered(loop_.now_ms() - std::min(loop_.now_ms(), kAnswerMs));
    }
    if (handshaking_.empty() && asked_.empty() && unanswered_ == 0) {
        timer_.stop();
    }
}

}  // namespace causeway::io
