// The services that answer a device's publish at its gateway, and to that connection alone. No set
// sees such a publish or a subscription to its answers, so nobody can read or forge an answer by a
// topic. Loop thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace causeway::net {

class Connection;
class Connections;
class SubDeviceDoor;

class Responder {
public:
    struct Request {
        std::uint64_t nonce = 0;  // of the connection
        std::uint64_t token = 0;
        std::string topic;
        std::string payload;
    };

    Responder() = default;
    Responder(const Responder&) = delete;
    Responder& operator=(const Responder&) = delete;
    Responder(Responder&&) = delete;
    Responder& operator=(Responder&&) = delete;
    virtual ~Responder() = default;

    // Whether a topic or filter is this service's for the connection, whatever its permissions say.
    // A subscription to such a filter is granted and not stored, since answers are sent in any
    // case.
    [[nodiscard]] virtual bool serves(Connection& connection, std::string_view topic) const = 0;
    // Takes a publish to a topic that it serves. It must call acknowledge() exactly once, during
    // this call or later. The connection is not read until then.
    virtual void on_request(Connection& connection, Request request) = 0;
    // Forgets a connection that is gone.
    virtual void remove(std::uint64_t /*nonce*/) {}
};

// The responders of one loop. The first that serves a topic gets its requests.
class Responders {
public:
    explicit Responders(Connections& connections);
    Responders(const Responders&) = delete;
    Responders& operator=(const Responders&) = delete;
    Responders(Responders&&) = delete;
    Responders& operator=(Responders&&) = delete;
    ~Responders();

    // `responder` must outlive all connections of the loop.
    void add(Responder& responder) { all_.push_back(&responder); }
    void add_owned(std::unique_ptr<Responder> responder) {
        add(*owned_.emplace_back(std::move(responder)));
    }
    // Call once, before the loop runs.
    void add(std::unique_ptr<SubDeviceDoor> door);
    [[nodiscard]] SubDeviceDoor& sub_devices() { return *sub_devices_; }

    [[nodiscard]] bool serves(std::uint64_t nonce, std::string_view topic) const;
    // Passes the request on in a later task of the loop, so that a responder may answer at once.
    void on_request(Responder::Request request);
    void remove(std::uint64_t nonce);

private:
    [[nodiscard]] Responder* find(std::uint64_t nonce, std::string_view topic) const;

    Connections& connections_;
    std::vector<Responder*> all_;
    std::unique_ptr<SubDeviceDoor> sub_devices_;
    std::vector<std::unique_ptr<Responder>> owned_;
};

// Writes a message at QoS 0 to one connection. Returns false, and sends nothing, if the client has
// left or takes no packet of this size.
bool send_to_one(Connections& connections, std::uint64_t nonce, std::string_view topic,
                 std::string_view payload);

// Answers the publish of a request, and reads its connection again.
void acknowledge(Connections& connections, const Responder::Request& request);

}  // namespace causeway::net
