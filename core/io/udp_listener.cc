#include "core/io/udp_listener.h"

#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/encoding.h"
#include "core/io/dtls.h"

namespace causeway::io {
namespace {

constexpr MonoMs kCookieMs = 60'000;
constexpr std::size_t kCookieBytes = 8;
constexpr std::size_t kKeptBytesMax = 32U << 10;
constexpr std::size_t kKeptDatagramsMax = 32;
constexpr MonoMs kFlightsMs = 500;

}  // namespace

class UdpListener::Peer final : public Stream {
public:
    Peer(UdpListener& listener, const UdpWay& way, std::string_view hello_random)
        : listener_(listener), way_(way), hello_random_(hello_random) {}

    [[nodiscard]] std::string_view key() const { return way_.bytes(); }
    [[nodiscard]] std::string_view hello_random() const { return hello_random_; }

    void take(std::string_view datagram) {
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
        end(StreamEnd::kFailed, "a new handshake has begun at its address");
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
            if (!listener_.flights_.active()) {
                listener_.flights_.start(kFlightsMs, kFlightsMs);
            }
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
    // Nothing else would tell the client that its keys are of no use any more.
    void close() override {
        owner_ = nullptr;
        if (std::string alert; tls_ != nullptr && !has_left_) {
            tls_->shutdown(alert);
            send(alert);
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
        }
    }
    void send(std::string_view datagram) {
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
    StreamOwner* owner_ = nullptr;
    std::vector<std::string> kept_;
    std::size_t kept_bytes_ = 0;
    bool reading_ = false;
    bool has_left_ = false;
    bool is_mute_ = false;
};

Result<std::unique_ptr<UdpListener>> UdpListener::listen(Loop& loop, const ListenOptions& options,
                                                         Gate gate, Accept accept) {
    std::unique_ptr<UdpListener> listener(new UdpListener(loop, gate, std::move(accept)));
    auto socket = UdpSocket::open(
        loop, options, [self = listener.get()](const UdpWay& way, std::string_view datagram) {
            self->take(way, datagram);
        });
    if (!socket) {
        return tl::unexpected(socket.error());
    }
    listener->socket_ = std::move(*socket);
    listener->hook_ = loop.at_turn_end([self = listener.get()] { self->end_turn(); });
    return listener;
}

UdpListener::UdpListener(Loop& loop, Gate gate, Accept accept)
    : loop_(loop),
      gate_(gate),
      accept_(std::move(accept)),
      flights_(loop, [this] { repeat_flights(); }) {
    CW_CHECK(RAND_bytes(secret_.data(), static_cast<int>(secret_.size())) == 1);
}

UdpListener::~UdpListener() { CW_CHECK(peers_.empty(), "it outlives its streams"); }

UdpListener::Cookies UdpListener::cookies_for(const UdpWay& way, std::string_view salt) const {
    Cookies cookies;
    std::uint64_t period = loop_.now_ms() / kCookieMs;
    for (std::string& cookie : cookies) {
        std::string text(way.bytes());
        ByteWriter(text).u64(period--);
        text.append(salt);
        std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
        CW_CHECK(HMAC(EVP_sha256(), secret_.data(), static_cast<int>(secret_.size()),
                      reinterpret_cast<const unsigned char*>(text.data()), text.size(),
                      digest.data(), nullptr) != nullptr);
        cookie.assign(digest.begin(), digest.begin() + kCookieBytes);
    }
    return cookies;
}

void UdpListener::take(const UdpWay& way, std::string_view datagram) {
    const auto known = peers_.find(way.bytes());
    Peer* former = known == peers_.end() ? nullptr : known->second;
    const auto hello = gate_ == nullptr ? read_dtls_hello(datagram) : std::nullopt;
    // Another hello is that of a client that has begun anew («RFC 6347» §4.2.8).
    if (former != nullptr && (!hello || hello->random == former->hello_random())) {
        former->take(datagram);
        return;
    }
    if (!accepting_ || (gate_ == nullptr && !hello)) {
        return;
    }
    const std::string_view random = hello ? hello->random : std::string_view();
    const Cookies cookies = cookies_for(way, random);
    std::string reply = hello ? hello_verify_request(*hello, cookies.front()) : std::string();
    if (hello ? std::ranges::count(cookies, hello->cookie) == 0
              : !gate_(datagram, cookies, reply)) {
        if (!reply.empty() && reply.size() <= kAmplificationMax * datagram.size()) {
            socket_->send(way, reply);
        }
        return;
    }
    if (former != nullptr) {
        former->yield();
    }
    auto peer = std::make_unique<Peer>(*this, way, random);
    peers_.emplace(peer->key(), peer.get());
    peer->take(datagram);
    accept_(AnyStreamPtr(peer.release()));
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

void UdpListener::repeat_flights() {
    for (Peer* peer : std::vector(handshaking_.begin(), handshaking_.end())) {
        peer->repeat_flight();
    }
    if (handshaking_.empty()) {
        flights_.stop();
    }
}

}  // namespace causeway::io
