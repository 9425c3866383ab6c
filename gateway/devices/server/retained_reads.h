// Answers a translated client's request for the retained message of one topic, under the client's
// permissions. It reads the topic's set, which needs no log entry and tells for certain whether
// there is a message. Loop thread.
#pragma once

#include "gateway/devices/server/responders.h"

namespace causeway::net {

class Shard;

class RetainedReads final : public Responder {
public:
    // `shard` must outlive this object.
    explicit RetainedReads(Shard& shard);

    [[nodiscard]] bool serves(Connection& connection, std::string_view topic) const override;
    void on_request(Connection& connection, Request request) override;

private:
    Shard& shard_;
};

}  // namespace causeway::net
