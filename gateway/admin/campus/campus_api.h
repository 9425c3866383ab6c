// A second campus in the HTTP API (docs/operate/campus.md), and how it is for metrics and alarms.
//
// Admin loop. It must be destroyed after the node has stopped.
#pragma once

#include <string>

#include "cluster/campus/messages.h"
#include "cluster/node/node.h"
#include "core/io/timer.h"
#include "gateway/http/json_body.h"
#include "gateway/http/routes.h"

namespace causeway::campus {

class CampusApi {
public:
    // The references must outlive this. `holds_sets`: the node is a core node, so watches the lag.
    CampusApi(io::Loop& loop, node::Node& node, api::Routes& routes, bool holds_sets);

    // What the leader of the control group said about a second ago.
    [[nodiscard]] const Status& status() const { return status_; }
    // In the Prometheus text format.
    [[nodiscard]] std::string metrics() const;

private:
    void look();
    void show(api::Call& call);
    void change(RequestKind step, api::Call& call, api::JsonFields& body);
    void export_page(api::Call& call, api::JsonFields& body);

    io::Loop& loop_;
    node::Node& node_;
    io::Timer timer_;  // Does not run while there is no second campus.
    bool asking_ = false;
    Status status_;
    MonoMs heard_at_ = 0;
};

}  // namespace causeway::campus
