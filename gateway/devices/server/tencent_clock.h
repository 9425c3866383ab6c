// Tells a device of the dialect `tencent` the node's time (docs/start/from-tencent.md).
// Loop thread.
#pragma once

#include <string_view>

#include "gateway/devices/server/responders.h"

namespace causeway::net {

class TencentClock final : public Responder {
public:
    explicit TencentClock(Connections& connections) : connections_(connections) {}

    [[nodiscard]] bool serves(Connection& connection, std::string_view topic) const override;
    void on_request(Connection& connection, Request request) override;

private:
    Connections& connections_;
};

}  // namespace causeway::net
