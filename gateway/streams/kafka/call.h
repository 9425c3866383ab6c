// One request, from its last byte to its response. A handler keeps the CallPtr in its callbacks,
// and ends the call by answer() or abandon(), at once or later. The call may outlive its
// connection: then it has no rights, and its answer goes nowhere. The loop's thread only.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/kafka/fields.h"
#include "gateway/streams/kafka/broker.h"
#include "gateway/streams/kafka/ports.h"
#include "gateway/streams/kafka/unsettled.h"

namespace causeway::broker {

class Connection;

class Call {
public:
    // `frame` is the request without its length.
    Call(Connection& connection, const kafka::Api& api, std::string frame);

    [[nodiscard]] kafka::Version version() const { return header_.version; }
    [[nodiscard]] std::string client_id() const { return header_.client_id.value_or(""); }
    [[nodiscard]] std::string host() const;
    [[nodiscard]] Broker& broker() const { return broker_; }
    [[nodiscard]] partitions::Client& streams() const { return broker_.streams; }
    // Precondition of cluster() and unsettled(): not gone().
    [[nodiscard]] const Cluster& cluster() const;
    [[nodiscard]] Unsettled& unsettled() const;
    [[nodiscard]] bool may(Right right, std::string_view name) const;
    // Whether the client has any right to the stream.
    [[nodiscard]] bool may_see(std::string_view stream) const;
    // See Peer. owner() is empty once the call is gone.
    [[nodiscard]] std::string owner() const;
    [[nodiscard]] MonoMs pay(std::uint64_t records, std::uint64_t bytes) const;
    // See Room::ask().
    [[nodiscard]] bool ask_room(std::size_t bytes) const { return broker_.room.ask(share_, bytes); }
    // Whether the call's connection has ended, or its answer was written.
    [[nodiscard]] bool gone() const { return connection_ == nullptr; }

    // False: the request is malformed. Views in `request` live as long as the call.
    template <typename Request>
    [[nodiscard]] bool read(Request& request) {
        kafka::Reader reader(body_, kafka::encoding_of(api_, version()));
        reader.tags();
        reader(request);
        if (reader.ok()) {
            count_items(reader.items());
        }
        return reader.ok();
    }

    // Effect: the response is written after those of earlier requests. The connection's next
    // requests may begin within this call.
    template <typename Response>
    void answer(const Response& response) {
        kafka::Writer writer = begin_response();
        writer(response);
        finish(std::move(writer).finish());
    }
    // For a request that has no response.
    void answer_nothing() { finish({}); }
    // Effect: closes the connection in place of the response. For an unknown outcome (promise 8).
    void abandon(std::string_view why = "the outcome of a request is not known");

    // Effect: `cancel` is called if the connection ends before the call does. A call that `polls`
    // is not waited for when the client sends no more.
    void on_gone(absl::AnyInvocable<void()> cancel, bool polls = true);
    // Effect: the next request may begin if it is of the same API.
    void let_next_begin();
    // Effect: tells the audit log that this call changes a stream or a group. Call it before the
    // command, since the client may be gone when that is answered. False: the log has not taken it,
    // the call is abandoned, and nothing may be changed.
    [[nodiscard]] bool note_administered(std::string_view name);

private:
    friend class Connection;

    void count_items(std::size_t items);
    [[nodiscard]] kafka::Writer begin_response() const;
    void finish(std::vector<SharedBytes> response);

    Connection* connection_;
    Broker& broker_;
    kafka::Api api_;
    std::string frame_;
    kafka::RequestHeader header_;
    std::string_view body_;
    Room::Share share_;
    absl::AnyInvocable<void()> cancel_;
    std::vector<SharedBytes> response_;
    std::string abandoned_;  // the reason given to abandon()
    bool polls_ = false;
    bool finished_ = false;
    bool lets_next_begin_ = false;
};
using CallPtr = std::shared_ptr<Call>;

}  // namespace causeway::broker
