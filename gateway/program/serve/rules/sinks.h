// The sinks of this node. Each lane with a set has a sink loop with a thread of its own, which
// delivers what the sets of that lane owe. Sinks are made when rules become active, and again when
// a file that they read changes: a renewed secret counts without a restart. Admin loop's thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "cluster/node/node.h"
#include "core/io/loop.h"
#include "gateway/program/serve/files/standing.h"
#include "gateway/program/serve/rules/bridges.h"
#include "rules/runner/runner.h"
#include "rules/runner/sink_health.h"

namespace causeway::root {

// What sinks may name and open on a node with this configuration.
[[nodiscard]] rules::SinkReach sink_reach(const Config& config, bool own_files,
                                          std::size_t open_files_max, std::size_t sets);

class Sinks {
public:
    // `admin` must outlive this object.
    Sinks(io::Loop& admin, std::string node_name, bool parks);

    // Effect: from start() on, drains the outboxes of the node's sets. The node outlives close().
    void attach(node::Node& node, std::uint64_t seed, trace::Recorder* recorder = nullptr);
    // Effect: sinks are those of `set` from now on; `reach` is what they may name. A `canary` adds
    // those that only it has.
    void use(const std::shared_ptr<const rules::RuleSet>& set, rules::SinkReach reach,
             const rules::RuleSet* canary = nullptr);
    // Effect: the sinks are made again if a file that they read has changed, or `always`.
    void refresh(bool always);

    // Effect: `done` runs when every sink loop has turned.
    void ping(io::Task done);

    // Effect: `take` is called later, on the admin loop, with the sinks of the sets led here.
    void health(rules::TakeHealth take);
    // Effect: what waits for the sink is tried at once.
    void retry_now(const std::string& sink);

    // Whether an operator has paused the sink. All count as paused until the documents are read.
    [[nodiscard]] bool paused(const std::string& sink) const {
        return !paused_ || paused_->contains(sink);
    }

    void start();
    // Effect: deliveries in flight are aborted and stay owed; the threads have ended.
    void stop();
    // Effect: the node may then be destroyed. Call after stop().
    void close();

    [[nodiscard]] Standing standing() const;
    // Sinks passes its calls on to the bridges, except attach().
    [[nodiscard]] Bridges& bridges() { return bridges_; }
    [[nodiscard]] std::string metrics() const;

private:
    struct Lane {
        io::Loop loop;
        std::vector<std::unique_ptr<Outbox>> outboxes;  // one a set, with its runner
        std::vector<std::unique_ptr<rules::Runner>> runners;
        std::thread thread;
    };
    template <typename T>
    using Take = absl::AnyInvocable<void(std::vector<T>)>;

    // Effect: a copy of `ask` runs on each sink loop, with its Lane and a Take<T> for its answer.
    // `take` gets all answers, on the admin loop.
    template <typename T, typename Ask>
    void gather(const Ask& ask, Take<T> take);
    void add_sets(const std::vector<GroupId>& sets);
    void pause(std::set<std::string> sinks);
    void make();
    // Precondition: there are rules.
    [[nodiscard]] std::string stamps() const;
    void note(std::vector<rules::SinkProblem> problems);

    io::Loop& admin_;
    rules::SinkLog log_;
    Bridges bridges_;
    rules::DestinationPool pool_;
    std::string node_name_;
    node::Node* node_ = nullptr;  // from attach() to stop()
    rules::RunnerOptions options_;
    std::set<GroupId> sets_;  // that have a runner
    bool started_ = false;
    std::map<std::size_t, Lane> lanes_;
    std::vector<rules::SinkProblem> problems_;
    std::optional<std::vector<rules::SinkConfig>> configs_;  // nothing: there are no rules yet
    std::optional<std::set<std::string>> paused_;  // nothing: not known yet, so no sink is made
    rules::SinkReach reach_;
    std::vector<std::string> files_;
    std::string stamps_;
    std::string fault_;
};

}  // namespace causeway::root
