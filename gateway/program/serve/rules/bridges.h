// The incoming halves of this node's MQTT bridges. They share a thread, which is made when the
// rules first need it. Admin loop's thread.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/node/node.h"
#include "core/shadow/topics.h"
#include "gateway/program/config/config.h"
#include "rules/runner/sink_health.h"

namespace causeway::bridge {
class SharedConnection;
}

namespace causeway::root {

class Bridges {
public:
    Bridges();
    ~Bridges();
    Bridges(const Bridges&) = delete;
    Bridges& operator=(const Bridges&) = delete;

    // All arguments must live until close() has returned.
    void attach(node::Node& node, const Config& config, shadow::FeaturesOf features_of,
                trace::Recorder* recorder);
    // Effect: the bridges are those of `set`. One that has not changed keeps its connection.
    void use(std::shared_ptr<const rules::RuleSet> set, rules::SinkReach reach);
    // Effect: the bridges' secrets are read again.
    void refresh();
    // Effect: these sinks take no messages in, and all others do. Before the first call, none does.
    void pause(std::set<std::string> sinks);
    void retry_now(const std::string& sink);
    // The sending half of a bridge with one_connection. Any thread.
    [[nodiscard]] std::unique_ptr<rules::Destination> sender_for(
        const rules::DestinationOptions& options);

    // Effect: adds its bridge's status to each of `sinks` that has `in` maps.
    void add_health(std::vector<rules::SinkHealth>& sinks, MonoMs now) const;
    [[nodiscard]] std::string metrics() const;

    void start();
    // Effect: the connections are closed, and the thread has ended.
    void stop();
    // Effect: the node may then be destroyed. Call after it has stopped.
    void close();

private:
    class Worker;

    // Any thread.
    std::shared_ptr<bridge::SharedConnection> shared_connection(const std::string& sink);

    node::Node* node_ = nullptr;
    const Config* config_ = nullptr;
    shadow::FeaturesOf features_of_;
    trace::Recorder* recorder_ = nullptr;
    std::shared_ptr<const rules::RuleSet> set_;
    rules::SinkReach reach_;
    std::optional<std::set<std::string>> paused_;  // nothing: not known yet
    bool running_ = false;
    std::mutex mutex_;                                                       // for shared_
    std::map<std::string, std::weak_ptr<bridge::SharedConnection>> shared_;  // by sink
    std::unique_ptr<Worker> worker_;
};

}  // namespace causeway::root
