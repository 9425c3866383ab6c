#include "gateway/streams/kafka/call.h"

#include "gateway/streams/kafka/connection.h"

namespace causeway::broker {
namespace {

// About what a decoded item and its part of the response take, in memory and in time.
constexpr std::size_t kItemBytes = 256;

}  // namespace

Call::Call(Connection& connection, const kafka::Api& api, std::string frame)
    : connection_(&connection),
      broker_(connection.broker_),
      api_(api),
      frame_(std::move(frame)),
      share_(broker_.room, connection.share_.account()) {
    kafka::Reader reader(frame_, {});
    reader(header_);
    body_ = reader.rest();
    share_.resize(frame_.size());
}

std::string Call::host() const { return gone() ? "" : connection_->peer_.host(); }

std::string Call::owner() const { return gone() ? "" : connection_->peer_.owner(); }

MonoMs Call::pay(std::uint64_t records, std::uint64_t bytes) const {
    return gone() ? 0 : connection_->peer_.pay(records, bytes);
}

const Cluster& Call::cluster() const { return connection_->cluster_; }

bool Call::may(Right right, std::string_view name) const {
    return !gone() && connection_->peer_.may(right, name);
}

bool Call::may_see(std::string_view stream) const {
    return may(Right::kRead, stream) || may(Right::kWrite, stream) ||
           may(Right::kAdminister, stream);
}

bool Call::note_administered(std::string_view name) {
    if (gone()) {
        return false;
    }
    const bool noted = connection_->peer_.on_administered(api_.name, name);
    if (!noted) {
        abandon("too many of its changes wait for the audit log");
    }
    return noted;
}

void Call::count_items(std::size_t items) {
    share_.resize(frame_.size() + items * kItemBytes);
    broker_.turns.spend((items + 1) * kItemBytes);
}

Unsettled& Call::unsettled() const { return connection_->unsettled_; }

// The header of a response to ApiVersions never has tags. A version of it that is not known is
// answered as version 0.
kafka::Writer Call::begin_response() const {
    kafka::Writer writer(api_.has(version()) ? kafka::encoding_of(api_, version())
                                             : kafka::Encoding{});
    writer(header_.correlation_id);
    if (api_.key != kafka::ApiVersionsRequest::kApi.key) {
        writer.tags();
    }
    return writer;
}

void Call::finish(std::vector<SharedBytes> response) {
    if (gone() || finished_) {
        return;
    }
    finished_ = true;
    cancel_ = nullptr;
    response_ = std::move(response);
    connection_->advance();
}

void Call::abandon(std::string_view why) {
    if (!finished_) {
        abandoned_ = why;
        lets_next_begin_ = false;
        finish({});
    }
}

void Call::on_gone(absl::AnyInvocable<void()> cancel, bool polls) {
    if (!gone() && !finished_) {
        cancel_ = std::move(cancel);
        polls_ = polls;
    }
}

void Call::let_next_begin() {
    if (!gone() && abandoned_.empty()) {
        lets_next_begin_ = true;
        connection_->advance();
    }
}

}  // namespace causeway::broker
