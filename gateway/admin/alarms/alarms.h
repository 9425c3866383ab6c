// The alarms of a node (docs/reference/alarms.md). Every node looks at itself. The leader of the
// control group collects what all see and keeps the book, and the leader of one set announces its
// changes (docs/decisions/0032-alarms.md). Admin loop, which must not run after this object has
// ended.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "gateway/admin/alarms/options.h"
#include "gateway/admin/alarms/sources.h"

namespace causeway::io {
class Loop;
}
namespace causeway::node {
class Node;
}
namespace causeway::net {
class Gateway;
}
namespace causeway::api {
class Questions;
class Routes;
}  // namespace causeway::api

namespace causeway::alarms {

struct Parts {
    io::Loop& loop;
    node::Node& node;
    net::Gateway& gateway;
    api::Routes& routes;
    api::Questions& questions;
};

class Alarms {
public:
    using Log = std::function<void(bool raised, const std::string& line)>;

    Alarms(const Parts& parts, const Options& options, Sources sources, Log log);
    ~Alarms();
    Alarms(const Alarms&) = delete;
    Alarms& operator=(const Alarms&) = delete;

    // The metrics of alarms, in the Prometheus text format.
    [[nodiscard]] std::string metrics() const;

private:
    class Keeper;
    std::unique_ptr<Keeper> keeper_;
};

}  // namespace causeway::alarms
