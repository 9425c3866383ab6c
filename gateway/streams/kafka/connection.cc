#include "gateway/streams/kafka/connection.h"

#include <algorithm>

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include "core/base/one_line.h"
#include "gateway/streams/kafka/apis.h"

namespace causeway::broker {
namespace {

// Reading goes on below this, so that the end of a client is seen while its request waits.
constexpr std::size_t kBacklogBytesMax = 16U << 10;
constexpr std::size_t kClientBytesMax = 120;
constexpr const char* kMechanism = "PLAIN";
constexpr const char* kLoginAdvice = "log in by SASL/PLAIN, with an API token as the password";

std::string why_too_large(std::size_t size, bool logged_in) {
    if (size >> 16 == 0x1603) {
        return "it speaks TLS, but this listener does not";
    }
    return absl::StrCat("it announced a request of ", size, " bytes, but the limit ",
                        logged_in ? "is " : "before the login is ",
                        logged_in ? kFrameBytesMax : kLoginFrameBytesMax);
}

}  // namespace

Connection::Connection(Broker& broker, const Cluster& cluster, Peer& peer, bool anonymous)
    : broker_(broker),
      cluster_(cluster),
      peer_(peer),
      tenancy_(broker.room.enter(*this)),
      share_(broker.room, broker.room.account_of({})),
      anonymous_(anonymous) {}

Connection::~Connection() { stop(); }

void Connection::on_bytes(std::string_view bytes) {
    if (stage_ != Stage::kClosed) {
        frames_.add(bytes);
        advance();
    }
}

void Connection::on_left() {
    left_ = true;
    advance();
}

void Connection::on_crowded() {
    if (awaited_since_ && broker_.streams.sets.now() - *awaited_since_ >= Room::kPatienceMs) {
        close(Ending::kTooSlow,
              "it was too slow to send or to read while others waited for memory");
    }
    advance();
}

void Connection::stop() {
    stage_ = Stage::kClosed;
    broker_.room.leave(tenancy_);
    share_.resize(0);
    for (const CallPtr& call : std::exchange(calls_, {})) {
        call->connection_ = nullptr;
        if (auto cancel = std::exchange(call->cancel_, nullptr)) {
            cancel();
        }
    }
}

void Connection::close(Ending ending, std::string_view why) {
    if (stage_ == Stage::kClosed) {
        return;
    }
    Counters& counters = broker_.counters;
    counters.bad_requests += ending == Ending::kMalformed || ending == Ending::kTooLarge ? 1 : 0;
    counters.logins_refused += ending == Ending::kLoginRefused ? 1 : 0;
    counters.unanswered += ending == Ending::kUnanswerable ? 1 : 0;
    counters.slow_closed += ending == Ending::kTooSlow ? 1 : 0;
    stop();
    peer_.close(ending, why);
}

// --- the order and the bounds of requests ---

void Connection::advance() {
    if (std::exchange(advancing_, true)) {
        return;
    }
    do {
        write_responses();
    } while (may_begin() && (open_frame() || begin_request()));
    advancing_ = false;
    if (stage_ != Stage::kClosed) {
        settle();
    }
}

void Connection::write_responses() {
    while (!calls_.empty() && calls_.front()->finished_) {
        const CallPtr call = std::move(calls_.front());
        calls_.pop_front();
        call->connection_ = nullptr;
        for (SharedBytes& piece : call->response_) {
            peer_.write(std::move(piece));
        }
        if (!call->abandoned_.empty()) {
            close(Ending::kUnanswerable, call->abandoned_);
        }
    }
}

bool Connection::may_begin() const {
    std::size_t bytes = 0;
    for (const CallPtr& call : calls_) {
        if (!call->lets_next_begin_) {
            return false;
        }
        bytes += call->share_.size();
    }
    return stage_ != Stage::kClosed && calls_.size() < kCallsMax && bytes < kCallBytesMax &&
           peer_.unsent_bytes() < kUnsentBytesMax;
}

bool Connection::open_frame() {
    const std::optional<std::size_t> size = frames_.announced();
    if (!size) {
        return false;
    }
    if (*size > (logged_in() ? kFrameBytesMax : kLoginFrameBytesMax)) {
        close(Ending::kTooLarge, why_too_large(*size, logged_in()));
        return false;
    }
    if ((*size > kOwnBytesMax || !calls_.empty()) && !broker_.room.ask(share_, *size)) {
        return false;
    }
    frames_.open();
    return true;
}

bool Connection::begin_request() {
    if (stage_ == Stage::kClosed || !frames_.whole()) {
        return false;
    }
    if (stage_ == Stage::kAwaitsBareLogin) {
        if (const auto login = log_in(frames_.take())) {
            peer_.write(kafka::Writer({}).finish().front());
        } else {
            close(Ending::kLoginRefused, login.error());
        }
        return true;
    }
    kafka::Reader reader(frames_.frame(), {});
    kafka::RequestHeader header;
    reader(header);
    if (!calls_.empty() && (!reader.ok() || header.key != calls_.back()->api_.key)) {
        return false;
    }
    if (!reader.ok()) {
        close(Ending::kMalformed, "it sent a request without a whole header");
        return false;
    }
    if (broker_.turns.exhausted()) {
        await_turn();
        return false;
    }
    awaited_since_.reset();
    share_.resize(0);
    dispatch(header, frames_.take());
    return true;
}

void Connection::await_turn() {
    if (awaits_turn_) {
        return;
    }
    awaits_turn_ = std::make_shared<Connection*>(this);
    broker_.turns.defer([weak = std::weak_ptr(awaits_turn_)] {
        if (const auto self = weak.lock()) {
            (*self)->awaits_turn_.reset();
            (*self)->advance();
        }
    });
}

void Connection::settle() {
    const bool polls = !calls_.empty() && calls_.front()->polls_;
    if (left_ && (polls || (calls_.empty() && !frames_.whole() && !frames_.announced()))) {
        close(Ending::kLeft, "it has closed the connection");
        return;
    }
    // The end of a short output is not reported, and strangers must not crowd the room.
    const bool unread = logged_in() && peer_.unsent_bytes() >= kUnsentBytesMax;
    const bool large = frames_.open_bytes() > kOwnBytesMax;
    share_.resize((large ? frames_.open_bytes() : 0) + (unread ? peer_.unsent_bytes() : 0));
    if (unread || (large && frames_.partial()) ||
        (polls && calls_.front()->share_.size() > kOwnBytesMax)) {
        awaited_since_ = awaited_since_.value_or(broker_.streams.sets.now());
    } else {
        awaited_since_.reset();
    }
    const bool reading = frames_.backlog_bytes() < kBacklogBytesMax;
    if (std::exchange(reading_, reading) != reading && !left_) {
        peer_.set_reading(reading);
    }
}

void Connection::dispatch(const kafka::RequestHeader& header, std::string frame) {
    ++broker_.counters.requests;
    if (client_.empty()) {
        client_ = first_words(header.client_id.value_or(""), kClientBytesMax);
    }
    // Before its first answer, so that a client with the addresses of both campuses tries another.
    if (broker_.streams.sets.submitter.elsewhere() != nullptr) {
        return close(Ending::kUnanswerable, "the other campus serves");
    }
    const auto all = served_apis();
    const auto served =
        std::ranges::find(all, header.key, [](const Served& one) { return one.api.key; });
    if (served == all.end()) {
        return close(Ending::kMalformed,
                     absl::StrCat("it asked for the API ", header.key, ", which is not served"));
    }
    const kafka::Api& api = served->api;
    const bool asks_versions = api.key == kafka::ApiVersionsRequest::kApi.key;
    if (!api.has(header.version) && !asks_versions) {
        return close(Ending::kMalformed,
                     absl::StrCat("it sent version ", header.version, " of ", api.name,
                                  ", but only ", api.min, " to ", api.max,
                                  " are served; let the client ask for "
                                  "the versions, or set it to Kafka 2.1"));
    }
    if (served->begin != nullptr && !logged_in()) {
        return close(Ending::kLoginRefused,
                     absl::StrCat("it sent ", api.name, " before its login; ", kLoginAdvice));
    }
    if (frame.size() > kOtherFrameBytesMax && api.key != kafka::ProduceRequest::kApi.key) {
        return close(Ending::kTooLarge,
                     absl::StrCat("its ", api.name, " has ", frame.size(),
                                  " bytes, but the limit is ", kOtherFrameBytesMax));
    }
    const auto call = std::make_shared<Call>(*this, api, std::move(frame));
    calls_.push_back(call);
    bool well_formed = false;
    if (served->begin != nullptr) {
        stage_ = Stage::kServing;
        well_formed = served->begin(call);
    } else if (asks_versions) {
        well_formed = tell_versions(*call);
    } else if (api.key == kafka::SaslHandshakeRequest::kApi.key) {
        well_formed = shake_hands(*call);
    } else {
        well_formed = authenticate(*call);
    }
    if (!well_formed) {
        close(Ending::kMalformed,
              absl::StrCat("its ", api.name, " of version ", header.version,
                           " is malformed, or has more than ", kafka::kItemsMax, " items"));
    }
}

// --- the login ---

bool Connection::tell_versions(Call& call) {
    if (!call.api_.has(call.version())) {
        call.answer(kafka::ApiVersionsResponse{kafka::Error::kUnsupportedVersion, {call.api_}});
        return true;
    }
    kafka::ApiVersionsRequest request;
    if (!call.read(request)) {
        return false;
    }
    client_ = first_words(
        absl::StrCat(call.client_id(), " ", request.software_name, " ", request.software_version),
        kClientBytesMax);
    kafka::ApiVersionsResponse response;
    for (const Served& served : served_apis()) {
        response.apis.push_back(served.api);
    }
    call.answer(response);
    return true;
}

bool Connection::shake_hands(Call& call) {
    kafka::SaslHandshakeRequest request;
    if (!call.read(request)) {
        return false;
    }
    kafka::SaslHandshakeResponse response{kafka::Error::kNone, {kMechanism}};
    if (stage_ != Stage::kGreeting) {
        response = {kafka::Error::kIllegalSaslState, {}};
    } else if (request.mechanism != kMechanism) {
        response.error = kafka::Error::kUnsupportedSaslMechanism;
    } else {
        stage_ = call.version() == 0 ? Stage::kAwaitsBareLogin : Stage::kAwaitsLogin;
    }
    call.answer(response);
    if (response.error != kafka::Error::kNone && stage_ != Stage::kServing) {
        write_responses();
        close(Ending::kLoginRefused,
              absl::StrCat("its handshake for ", first_words(request.mechanism, kClientBytesMax),
                           " was refused; ", kLoginAdvice));
    }
    return true;
}

bool Connection::authenticate(Call& call) {
    kafka::SaslAuthenticateRequest request;
    if (!call.read(request)) {
        return false;
    }
    kafka::SaslAuthenticateResponse response;
    if (stage_ != Stage::kAwaitsLogin) {
        response = {kafka::Error::kIllegalSaslState, "SaslAuthenticate must follow SaslHandshake"};
    } else if (const auto login = log_in(request.bytes); !login) {
        response = {kafka::Error::kSaslAuthenticationFailed, login.error()};
    }
    call.answer(response);
    if (stage_ != Stage::kServing) {
        write_responses();
        close(Ending::kLoginRefused, response.message.value_or(""));
    }
    return true;
}

// «RFC 4616 §2»
tl::expected<void, std::string> Connection::log_in(std::string_view plain) {
    const std::vector<std::string> parts =
        absl::StrSplit(std::string(plain), absl::MaxSplits('\0', 3));
    if (parts.size() != 3 || (!parts[0].empty() && parts[0] != parts[1])) {
        return tl::make_unexpected("SASL/PLAIN needs a user and a password, and no other identity");
    }
    auto login = peer_.log_in(parts[1], parts[2]);
    if (login && stage_ != Stage::kClosed) {
        share_.move_to(broker_.room.account_of(peer_.owner()));
        stage_ = Stage::kServing;
    }
    return login;
}

}  // namespace causeway::broker
