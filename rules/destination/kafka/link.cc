#include "rules/destination/kafka/link.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/base/concat.h"
#include "core/base/digits.h"
#include "core/crypto/crypto.h"

namespace causeway::rules {
namespace {

constexpr std::int32_t kThrottleMsMax = 300'000;
// Some load balancers forget a silent connection after four minutes, and tell neither end.
constexpr MonoMs kUnusedMsMax = 180'000;
constexpr std::string_view kSeeAddress =
    "Check that the broker runs, and that 'brokers' and its advertised.listeners are reachable.";

io::ConnectOptions options_for(std::string_view place, std::shared_ptr<ssl_ctx_st> tls) {
    io::ConnectOptions options{.host = {}, .tls = std::move(tls), .server_name = {}};
    const std::string_view host = place.substr(0, place.rfind(':'));
    std::from_chars(host.end() + 1, place.end(), options.port);
    options.host = host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
    return options;
}

}  // namespace

std::string place_of(const kafka::Node& broker) {
    const bool bare_v6 = broker.host.find(':') != std::string::npos && broker.host[0] != '[';
    return concat(bare_v6 ? "[" + broker.host + "]" : broker.host, ":", broker.port);
}

KafkaLink::KafkaLink(io::Loop& loop, const std::string& place, std::shared_ptr<ssl_ctx_st> tls,
                     const KafkaLogin& login)
    : loop_(loop),
      session_(login, place, to_hex(crypto::random_bytes(24))),
      stream_(io::TcpStream::connect(loop, options_for(place, std::move(tls)), *this)) {}

void KafkaLink::flush() {
    used_at_ = loop_.now_ms();
    for (SharedBytes& piece : session_.take_output()) {
        stream_->write(std::move(piece));
    }
}

void KafkaLink::time_out() {
    session_.end("timeout", open_ ? "the broker does not answer" : "no connection came about",
                 open_ ? "See the broker's log, or raise 'timeout_ms'." : kSeeAddress);
}

// A new connection takes the place of a second login, which would need a state of its own.
bool KafkaLink::spent() const {
    const auto lifetime_ms = static_cast<MonoMs>(session_.lifetime_ms());
    return session_.fault() != nullptr || loop_.now_ms() - used_at_ > kUnusedMsMax ||
           (lifetime_ms != 0 && loop_.now_ms() - opened_at_ > lifetime_ms - lifetime_ms / 4);
}

void KafkaLink::throttle(std::int32_t time_ms) {
    throttled_until_ = loop_.now_ms() + static_cast<MonoMs>(std::clamp(time_ms, 0, kThrottleMsMax));
}

void KafkaLink::on_open(io::Stream& stream) {
    open_ = true;
    opened_at_ = loop_.now_ms();
    if (const io::TlsSession* tls = stream.tls()) {
        tls_text_ = concat(tls->version(), " with ", tls->cipher());
    }
    flush();
}

void KafkaLink::on_bytes(io::Stream& /*stream*/, std::string_view bytes) {
    session_.receive(bytes);
    flush();
}

void KafkaLink::on_end(io::Stream& /*stream*/, io::StreamEnd end, std::string_view why) {
    if (end == io::StreamEnd::kConnectFailed) {
        session_.end("connect", why, kSeeAddress);
    } else if (end == io::StreamEnd::kTlsFailed || !open_) {
        session_.end("tls", why,
                     "Check that the listener has TLS, and 'ca_file', 'cert_file' and the names in "
                     "the broker's certificate.");
    } else {
        session_.end("connection", concat("the broker has ended it (", why, ")"),
                     "If this lasts, check that 'tls' and 'sasl' fit the broker's listener.");
    }
    stream_.reset();
}

}  // namespace causeway::rules
