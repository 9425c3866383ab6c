// The MQTT side of a node: one shard a loop, each on its own thread, all listening on the same
// ports. Called from the root's thread unless a function says otherwise.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include <absl/functional/any_invocable.h>

#include "gateway/devices/server/device_rates.h"
#include "gateway/devices/server/options.h"
#include "gateway/devices/server/shard.h"
#include "gateway/devices/server/shedding.h"
#include "gateway/devices/server/sys_topics.h"

namespace causeway::downloads {
struct NodeDownloads;
}

namespace causeway::files {
class Reader;
}

namespace causeway::net {

class Gateway {
public:
    using MakeFileReader = std::function<std::unique_ptr<files::Reader>(io::Loop&, Submitter&)>;
    // Effect: binds every listener. Without `make_reader` the gateway serves no files. Errors: one
    // line naming the address.
    static Result<std::unique_ptr<Gateway>> open(const GatewayOptions& options,
                                                 const Shard::MakeSubmitter& make_submitter,
                                                 const MakeFileReader& make_reader = nullptr);
    ~Gateway();
    Gateway(const Gateway&) = delete;
    Gateway& operator=(const Gateway&) = delete;

    // The port of each listener, in the order of the options.
    [[nodiscard]] const std::vector<std::uint16_t>& ports() const { return ports_; }
    // Each may be used only in a task that is posted to its loop.
    [[nodiscard]] const std::vector<std::unique_ptr<Shard>>& shards() const { return shards_; }
    // What owners hold at this node, and have used of their rates. Any thread.
    [[nodiscard]] identity::ProductCounts& counts() { return counts_; }
    [[nodiscard]] auth::RateBook& rates() { return rates_; }
    // In the text format of Prometheus. Any thread.
    [[nodiscard]] std::string download_metrics() const;
    void start();
    // Effect: new clients are refused, and those that are there stay. Any thread.
    void close_listeners();
    // Effect: up to `count` clients are sent away. Any thread.
    void shed(std::size_t count, Shed why);
    // Effect: stops accepting, answers what is in flight for at most `grace_ms`, closes every
    // connection. The loops keep running until stop(), so that the core's last results arrive.
    void shut_down(std::uint64_t grace_ms);
    // Effect: ends the loops and their threads. Call after the core has stopped.
    void stop();
    // Effect: connections of this listener (its place in the order of listen()) that begin TLS from
    // now on use these. With `recheck`, Shard::recheck() follows. Any thread.
    void set_tls(std::size_t listener, const ListenerTls& tls, bool recheck);
    // Effect: publishes at QoS 0, as nobody's, from one of the loops. Any thread.
    void publish(std::vector<SysMessage> messages);
    // Effect: clients that consume these queues look again; none: all do. Any thread.
    void wake_queues(const std::vector<std::string>& queues);
    // How many clients consume queues: with none, there is nobody to wake.
    [[nodiscard]] std::shared_ptr<const std::atomic<std::size_t>> queue_consumers() const {
        return queue_consumers_;
    }
    // Effect: tokens are checked with other keys from now on. Any thread.
    void set_auth_settings(const std::shared_ptr<const auth::Settings>& settings);
    // Effect: `take` is called on `loop` with the sum over all loops. Any thread.
    void status(io::Loop& loop, absl::AnyInvocable<void(ShardStatus)> take);

private:
    Gateway();
    // Runs `change` on each loop. No loop checks its connections again before all have done so,
    // since a client that it closes could otherwise get in again at another.
    void change_then_recheck(TrustChange kind, const std::function<void(Shard&)>& change);
    void shed_from(std::size_t shard, std::size_t shards_left, std::size_t count, Shed why);

    identity::ProductCounts counts_;
    identity::PskChoices choices_;
    DeviceRates rates_;
    std::shared_ptr<std::atomic<std::size_t>> queue_consumers_ =
        std::make_shared<std::atomic<std::size_t>>(0);
    std::unique_ptr<downloads::NodeDownloads> downloads_;
    std::vector<std::unique_ptr<Shard>> shards_;
    std::vector<std::unique_ptr<Responder>> responders_;  // of all shards, whose loops they use
    std::deque<Shedding> sheddings_;  // one for each shard
    std::atomic<std::size_t> shed_turn_{0};
    std::unique_ptr<identity::SlowWorkers>
        workers_;  // posts to the shards' loops: ends before they do
    std::vector<std::thread> threads_;
    std::vector<std::uint16_t> ports_;
};

}  // namespace causeway::net
