// Serves the gateway devices of one loop (docs/decisions/0100-sub-devices.md). For each connection
// that acts as a gateway it keeps a table of the bound devices, follows their records, and answers
// the gateway's requests. Loop thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/container/btree_set.h>

#include "core/io/timer.h"
#include "core/message/submitter.h"
#include "gateway/access/identity/memberships.h"
#include "gateway/devices/dialect/sub_devices.h"
#include "gateway/devices/server/responders.h"
#include "gateway/devices/server/seen_feed.h"
#include "gateway/devices/session/sub_devices.h"

namespace causeway::net {

class SubDeviceDoor final : public Responder {
public:
    // Of the devices that are or were bound while the connection lasts.
    static constexpr std::size_t kKnownMax = 65'536;

    // All must outlive this object.
    struct Uses {
        Connections& connections;
        Submitter& submitter;
        identity::Memberships& memberships;
        SeenFeed& seen;
        const identity::AuthOptions& options;
    };
    explicit SubDeviceDoor(const Uses& uses);

    [[nodiscard]] bool serves(Connection& connection, std::string_view topic) const override;
    void on_request(Connection& connection, Request request) override;
    void remove(std::uint64_t nonce) override;

    // Effect: reads the records of these keys again, if they concern a gateway here.
    void on_records_changed(const std::vector<std::string>& keys);
    // The same for all records, after a change of products or bans or of unknown devices.
    void on_all_changed();
    // Returns the connections through which the device is online.
    [[nodiscard]] std::vector<Connection*> gateways_of(const std::string& device) const;
    // Effect: takes the device offline. Its gateway may declare it online again.
    void kick(const std::string& device);

private:
    using Result = dialect::SubDeviceResult;

    struct Gateway {
        std::uint64_t nonce = 0;
        std::string key;
        session::SubDevices devices;
        std::size_t online_count = 0;
        // The table is whole once a scan of the binding records and all its reads have succeeded.
        enum class Scan : std::uint8_t { kDone, kRunning, kRunningAndDue, kFailed };
        Scan scan = Scan::kDone;
        bool is_whole = false;
        std::set<std::string> due;  // Their records are to be read.
        std::set<std::string>
            failed;  // Their reads have failed, and are repeated at the next tick.
        std::size_t reads_in_flight = 0;
        // What the session's set and the client are still to be told.
        std::vector<std::pair<std::string, std::string_view>> unsubmitted;  // keys and reasons
        std::vector<std::pair<std::string, dialect::SubDeviceChange>> untold;
        // The request that is being worked on. A connection has only one at a time.
        std::optional<Request> publish;
        dialect::SubDeviceRequest request;
        std::size_t undecided_count = 0;
    };
    // A record to read: for the device with this index in the gateway's request, or else by key.
    struct Read {
        std::uint64_t nonce = 0;
        std::string key;
        std::optional<std::size_t> index{};
        bool is_rebound = false;  // The request has just changed the record.
    };

    // Null: the connection is no gateway, or has ended.
    [[nodiscard]] Gateway* find(std::uint64_t nonce);
    void begin_scan(Gateway& gateway);
    void scan_page(std::uint64_t nonce, std::vector<GroupId> sets_left, std::size_t set_count,
                   std::string after);
    void want_read(Gateway& gateway, const std::string& key);
    void start_reads();
    void on_record(const Read& read, const auth::DeviceLookup& found);
    // Brings the table up to date with the record, and returns whether the gateway may use it.
    Result follow_record(Gateway& gateway, const std::string& key, const auth::Device* record);
    // Returns nullopt if the record is being changed, and will be read again.
    std::optional<Result> bind_or_unbind(Gateway& gateway, const Read& read,
                                         const auth::Device* record);
    // An empty reason takes the device online.
    void set_state(Gateway& gateway, const std::string& key, std::string_view offline_reason);
    // Answers the request and releases held deliveries, as far as nothing is awaited for them.
    void settle(Gateway& gateway);
    void answer(Gateway& gateway);
    void tell_changes(Gateway& gateway);
    void tick_soon(const Gateway& gateway);
    void tick();
    void note_all_as_seen();

    Uses uses_;
    std::map<std::uint64_t, Gateway> gateways_;  // by nonce
    // Who follows the record of a device, and who those with a binding_prefix().
    absl::btree_set<std::pair<std::string, std::uint64_t>> watchers_;
    // The reads for requests, and the others. They take turns, so that neither can starve.
    std::array<std::deque<Read>, 2> waiting_reads_;
    std::size_t turn_ = 0;
    std::size_t reads_in_flight_ = 0;
    std::set<std::uint64_t> awaiting_tick_;
    io::Timer tick_timer_;
    std::uint64_t sweep_part_ = 0;
    io::Timer sweep_timer_;
};

}  // namespace causeway::net
