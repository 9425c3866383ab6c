#include "gateway/devices/server/sub_device_door.h"

#include <algorithm>

#include "core/io/clock.h"
#include "core/message/device_facts.h"
#include "gateway/access/history/unbound.h"
#include "gateway/access/transport/slots.h"
#include "gateway/devices/server/connections.h"

namespace causeway::net {
namespace {

using SubDeviceVerb = dialect::SubDeviceRequest::Kind;
using dialect::SubDeviceChange;

constexpr std::size_t kSubDeviceReadsMax = 256;  // in flight on one loop
constexpr std::uint64_t kSubDeviceTickMs = 250;
// Each gateway's sub-devices are noted as seen once an hour, as connected devices are.
constexpr std::uint64_t kGatewaySweepParts = 720;
constexpr std::uint64_t kGatewaySweepEveryMs = 3'600'000 / kGatewaySweepParts;

std::vector<std::uint64_t> watchers_of(const auto& watchers, const std::string& key) {
    std::vector<std::uint64_t> nonces;
    for (auto at = watchers.lower_bound({key, 0}); at != watchers.end() && at->first == key; ++at) {
        nonces.push_back(at->second);
    }
    return nonces;
}

// nullopt: the reason is empty, so the device is online.
std::optional<history::Cause> cause_of_offline(std::string_view reason) {
    if (reason.empty() || reason == "normal") {
        return reason.empty() ? std::nullopt : std::optional(history::Cause::kDisconnect);
    }
    const history::Cause named = history::cause_named(reason);
    return named == history::Cause::kUnknown ? history::Cause::kPermissionsChanged : named;
}

// Notes it as seen, and in its history that it has come online, or has gone for this cause.
void note_sub_device(const SubDeviceDoor::Uses& uses, const std::string& gateway,
                     std::string_view key, std::optional<history::Cause> cause,
                     std::string_view before_gateway = "through ") {
    const std::string through = concat(before_gateway, gateway);
    const history::Note note{
        .kind = cause ? history::Kind::kDisconnected : history::Kind::kConnected,
        .cause = cause.value_or(history::Cause::kUnknown),
        .name = key,
        .detail = through,
        .time_ms = io::boot_ms(),
        .client = {.login = history::Client::Login::kDevice}};
    uses.connections.shared().history.add(note);
    uses.seen.note(key);
    uses.seen.keep(note);
}

// Puts the sub-device's rights into `device`, or returns why it has none.
dialect::SubDeviceResult grant_rights(identity::Memberships& memberships, Connection& gateway,
                                      const auth::Device& record, session::SubDevice& device) {
    const identity::Membership& membership = *gateway.channel().membership();
    // The session's set would drop what only the sub-device may read.
    if (membership.product->filter_deliveries) {
        return dialect::SubDeviceResult::kFilteringGateway;
    }
    auto access = memberships.admit_sub_device(membership, record);
    if (!access) {
        return access.error() == auth::Denial::kNotBound ? dialect::SubDeviceResult::kNoPermissions
                                                         : dialect::SubDeviceResult::kDisabled;
    }
    device.access = std::move(*access);
    device.encoded_for_rules =
        encode_device_facts(record.product, record.name, record.tags, record.gateway);
    return dialect::SubDeviceResult::kOk;
}

}  // namespace

SubDeviceDoor::SubDeviceDoor(const Uses& uses)
    : uses_(uses),
      tick_timer_(uses.connections.shared().loop, [this] { tick(); }),
      sweep_timer_(uses.connections.shared().loop, [this] { note_all_as_seen(); }) {}

bool SubDeviceDoor::serves(Connection& connection, std::string_view topic) const {
    const identity::Membership* membership = connection.channel().membership();
    return membership != nullptr && topic.starts_with('$') &&
           uses_.submitter.records() != nullptr &&
           dialect::is_sub_device_topic(device_of(connection),
                                        membership->product->features.dialect, topic);
}

SubDeviceDoor::Gateway* SubDeviceDoor::find(std::uint64_t nonce) {
    const auto found = gateways_.find(nonce);
    return found == gateways_.end() || uses_.connections.find_open(nonce) == nullptr
               ? nullptr
               : &found->second;
}

void SubDeviceDoor::on_request(Connection& connection, Request request) {
    const auto [at, is_new] = gateways_.try_emplace(connection.nonce());
    Gateway& gateway = at->second;
    if (is_new) {
        gateway.nonce = connection.nonce();
        gateway.key = device_of(connection);
        connection.session().devices().attach(gateway.devices);
        watchers_.emplace(binding_prefix(gateway.key), gateway.nonce);
        begin_scan(gateway);
    }
    if (!sweep_timer_.active()) {
        sweep_timer_.start(kGatewaySweepEveryMs, kGatewaySweepEveryMs);
    }
    gateway.request = dialect::read_sub_device_request(gateway.key, request.topic, request.payload);
    request.payload = {};
    gateway.publish = std::move(request);
    for (std::size_t i = 0; i < gateway.request.devices.size(); ++i) {
        const std::string& key = gateway.request.devices[i].key;
        const session::SubDevice* known = gateway.devices.find(key);
        if (!shadow::is_addressable(key)) {
            gateway.request.devices[i].result = Result::kNotBound;
        } else if (gateway.request.kind != SubDeviceVerb::kOffline || known == nullptr ||
                   !known->is_bound) {
            ++gateway.undecided_count;
            waiting_reads_.front().push_back({gateway.nonce, key, i});
        }
    }
    start_reads();
    settle(gateway);
}

// The session's set has taken the sub-devices offline with the connection.
void SubDeviceDoor::remove(std::uint64_t nonce) {
    const auto gone = gateways_.extract(nonce);
    if (!gone) {
        return;
    }
    watchers_.erase({binding_prefix(gone.mapped().key), nonce});
    for (const auto& [key, device] : gone.mapped().devices.all()) {
        watchers_.erase({key, nonce});
        if (device.is_online) {
            note_sub_device(uses_, gone.mapped().key, key, history::Cause::kGatewayLeft);
        }
    }
}

void SubDeviceDoor::on_records_changed(const std::vector<std::string>& keys) {
    if (gateways_.empty()) {
        return;
    }
    for (const std::string& key : keys) {
        const bool is_binding = key.starts_with(kBindingRecordPrefix);
        for (const std::uint64_t nonce :
             watchers_of(watchers_, is_binding ? key.substr(0, kBindingPrefixBytes) : key)) {
            if (Gateway* gateway = find(nonce)) {
                want_read(*gateway, is_binding ? device_of_binding(key) : key);
            }
        }
    }
    start_reads();
}

void SubDeviceDoor::on_all_changed() {
    for (auto& [nonce, gateway] : gateways_) {
        for (const auto& [key, device] : gateway.devices.all()) {
            if (device.is_bound) {
                want_read(gateway, key);
            }
        }
        begin_scan(gateway);
    }
    start_reads();
}

std::vector<Connection*> SubDeviceDoor::gateways_of(const std::string& device) const {
    std::vector<Connection*> found;
    for (const std::uint64_t nonce : watchers_of(watchers_, device)) {
        Connection* connection = uses_.connections.find_open(nonce);
        if (connection != nullptr && device != device_of(*connection) &&
            connection->session().devices().speaks_for(device)) {
            found.push_back(connection);
        }
    }
    return found;
}

void SubDeviceDoor::kick(const std::string& device) {
    for (Connection* connection : gateways_of(device)) {
        Gateway& gateway = gateways_.at(connection->nonce());
        set_state(gateway, device, "kicked");
        gateway.untold.emplace_back(device, SubDeviceChange::kOffline);
        tick_soon(gateway);
    }
}

void SubDeviceDoor::begin_scan(Gateway& gateway) {
    if (gateway.scan == Gateway::Scan::kRunning || gateway.scan == Gateway::Scan::kRunningAndDue) {
        gateway.scan = Gateway::Scan::kRunningAndDue;
        return;
    }
    gateway.scan = Gateway::Scan::kRunning;
    scan_page(gateway.nonce, uses_.submitter.sets(), uses_.submitter.sets().size(), {});
}

void SubDeviceDoor::scan_page(std::uint64_t nonce, std::vector<GroupId> sets_left,
                              std::size_t set_count, std::string after) {
    const GroupId set = sets_left.back();
    const RecordQuery query{binding_prefix(gateways_.at(nonce).key), true, std::move(after),
                            kRecordScanMax};
    auto take = [this, nonce, set_count, sets = std::move(sets_left)](RecordsFound* found) mutable {
        if (!gateways_.contains(nonce)) {
            return;
        }
        Gateway* gateway = &gateways_.at(nonce);
        // After a split, the new set may have records that were not seen.
        if (found == nullptr || find(nonce) == nullptr ||
            set_count != uses_.submitter.sets().size()) {
            gateway->scan = Gateway::Scan::kFailed;
            tick_soon(*gateway);
            settle(*gateway);
            return;
        }
        for (const Record& record : found->records) {
            const std::string key = device_of_binding(record.key);
            if (const auto* known = gateway->devices.find(key);
                known == nullptr || !known->is_bound) {
                want_read(*gateway, key);
            }
        }
        const bool has_more = found->more && !found->records.empty();
        sets.resize(sets.size() - (has_more ? 0 : 1));
        if (!sets.empty()) {
            scan_page(nonce, std::move(sets), set_count, has_more ? found->records.back().key : "");
        } else if (std::exchange(gateway->scan, Gateway::Scan::kDone) != Gateway::Scan::kRunning) {
            begin_scan(*gateway);
        }
        start_reads();
        settle(*gateway);
    };
    uses_.submitter.records()->read(set, query, std::move(take));
}

void SubDeviceDoor::want_read(Gateway& gateway, const std::string& key) {
    const bool has_room = gateway.due.size() < kKnownMax || gateway.devices.find(key) != nullptr;
    if (has_room && gateway.due.insert(key).second) {
        waiting_reads_.back().push_back({gateway.nonce, key});
    }
}

// A record is watched from before it is read, so no change of it is missed.
void SubDeviceDoor::start_reads() {
    while (reads_in_flight_ < kSubDeviceReadsMax &&
           !(waiting_reads_.front().empty() && waiting_reads_.back().empty())) {
        std::deque<Read>& line = waiting_reads_.at(++turn_ % waiting_reads_.size());
        if (line.empty()) {
            continue;
        }
        const Read read = std::move(line.front());
        line.pop_front();
        const auto gateway = gateways_.find(read.nonce);
        if (gateway == gateways_.end()) {
            continue;
        }
        if (!read.index) {
            gateway->second.due.erase(read.key);
            ++gateway->second.reads_in_flight;
        }
        watchers_.emplace(read.key, read.nonce);
        ++reads_in_flight_;
        uses_.memberships.look_up_fresh(read.key, [this, read](const auth::DeviceLookup& found) {
            --reads_in_flight_;
            on_record(read, found);
            start_reads();
        });
    }
}

void SubDeviceDoor::on_record(const Read& read, const auth::DeviceLookup& found) {
    const bool is_known = found.status != auth::DeviceLookup::Status::kUnavailable;
    const auto at = gateways_.find(read.nonce);
    Gateway* gateway = find(read.nonce);
    std::optional<Result> result = gateway != nullptr && is_known
                                       ? follow_record(*gateway, read.key, found.device.get())
                                       : Result::kUnavailable;
    if (at == gateways_.end() || at->second.devices.find(read.key) == nullptr) {
        watchers_.erase({read.key, read.nonce});
    }
    if (at == gateways_.end()) {
        return;
    }
    // A connection that has closed is still owed the result of its request.
    Gateway& asker = at->second;
    if (read.index) {
        const SubDeviceVerb verb = asker.request.kind;
        if (gateway != nullptr && is_known &&
            (verb == SubDeviceVerb::kBind || verb == SubDeviceVerb::kUnbind)) {
            result = bind_or_unbind(asker, read, found.device.get());
        }
        asker.request.devices.at(*read.index).result = result.value_or(Result::kUnavailable);
        asker.undecided_count -= result ? 1 : 0;
    } else {
        --asker.reads_in_flight;
        if (!is_known) {  // As with a connected device, its rights stay until somebody knows.
            asker.failed.insert(read.key);
            tick_soon(asker);
        }
    }
    settle(asker);
}

dialect::SubDeviceResult SubDeviceDoor::follow_record(Gateway& gateway, const std::string& key,
                                                      const auth::Device* record) {
    const bool is_bound = record != nullptr && record->gateway == gateway.key;
    if (gateway.devices.find(key) == nullptr &&
        (!is_bound || gateway.devices.all().size() >= kKnownMax)) {
        return is_bound ? Result::kTooMany : Result::kNotBound;
    }
    session::SubDevice& device = gateway.devices.add(key);
    watchers_.emplace(key, gateway.nonce);
    if (std::exchange(device.is_bound, is_bound) != is_bound && gateway.is_whole) {
        gateway.untold.emplace_back(key,
                                    is_bound ? SubDeviceChange::kBound : SubDeviceChange::kUnbound);
        tick_soon(gateway);
    }
    const Result result =
        is_bound ? grant_rights(uses_.memberships, *uses_.connections.find_open(gateway.nonce),
                                *record, device)
                 : Result::kNotBound;
    if (result != Result::kOk && device.is_online) {
        set_state(gateway, key, name(result));
        if (record != nullptr && !is_bound) {
            note_sub_device(uses_, gateway.key, key, history::Cause::kPermissionsChanged,
                            history::kWasUnboundFrom);
        }
        gateway.untold.emplace_back(key, SubDeviceChange::kOffline);
        tick_soon(gateway);
    }
    if (result != Result::kOk) {
        device.access.reset();
    }
    return result;
}

std::optional<dialect::SubDeviceResult> SubDeviceDoor::bind_or_unbind(Gateway& gateway,
                                                                      const Read& read,
                                                                      const auth::Device* record) {
    const bool binds = gateway.request.kind == SubDeviceVerb::kBind;
    const bool is_bound = record != nullptr && record->gateway == gateway.key;
    if (binds) {
        const Result proof = dialect::check_bind_proof(gateway.request.devices.at(*read.index),
                                                       record, uses_.memberships.now_s());
        if (proof != Result::kOk || is_bound) {
            return proof;
        }
        if (!record->gateway.empty() || !record->enabled) {
            return record->enabled ? Result::kBoundToOther : Result::kDisabled;
        }
    } else if (!is_bound) {
        return read.is_rebound ? Result::kOk : Result::kNotBound;
    }
    if (read.is_rebound || !uses_.options.rebind) {
        return Result::kUnavailable;
    }
    ++reads_in_flight_;
    const std::string& host = uses_.connections.find_open(gateway.nonce)->session().host();
    uses_.options.rebind(uses_.connections.shared().loop, {read.key, gateway.key, host, binds},
                         [this, again = Read{read.nonce, read.key, read.index, true}] {
                             --reads_in_flight_;
                             waiting_reads_.front().push_front(again);
                             start_reads();
                         });
    return std::nullopt;
}

void SubDeviceDoor::set_state(Gateway& gateway, const std::string& key,
                              std::string_view offline_reason) {
    session::SubDevice& device = gateway.devices.add(key);
    const bool is_online = offline_reason.empty();
    const bool changes = std::exchange(device.is_online, is_online) != is_online;
    if (changes && is_online) {
        ++gateway.online_count;
        device.command_fetcher.restart();
    } else if (changes) {
        --gateway.online_count;
    }
    // A device that is declared online once more is woken once more.
    if (changes || is_online) {
        gateway.unsubmitted.emplace_back(key, offline_reason);
    }
    // The key of a device that is gone may soon belong to a new one.
    if (changes && device.is_bound) {
        note_sub_device(uses_, gateway.key, key, cause_of_offline(offline_reason));
    }
}

void SubDeviceDoor::settle(Gateway& gateway) {
    const std::uint64_t nonce = gateway.nonce;
    const bool has_failed = gateway.scan == Gateway::Scan::kFailed || !gateway.failed.empty();
    Connection* connection = uses_.connections.find_open(nonce);
    const bool becomes_whole = !gateway.is_whole && gateway.scan == Gateway::Scan::kDone &&
                               !has_failed && gateway.due.empty() && gateway.reads_in_flight == 0;
    gateway.is_whole = gateway.is_whole || becomes_whole;
    // The packets behind a request may be publishes for any bound device, which are sent again.
    const bool awaits_table = !gateway.is_whole && !has_failed && connection != nullptr;
    const bool answers = gateway.publish && gateway.undecided_count == 0 && !awaits_table;
    if (becomes_whole && connection != nullptr) {
        uses_.connections.step(*connection, [this](auto& session, auto& out) {
            session.devices().on_table_loaded(uses_.connections.shared().loop.now_ms(), out);
        });
    }
    if (answers) {  // A connection lives until its request is answered.
        answer(gateway);
    }
}

void SubDeviceDoor::answer(Gateway& gateway) {
    dialect::SubDeviceRequest request = std::exchange(gateway.request, {});
    const Request publish = std::exchange(gateway.publish, std::nullopt).value_or(Request{});
    const bool is_open = find(gateway.nonce) != nullptr;
    for (dialect::SubDeviceRequest::Device& one : request.devices) {
        const session::SubDevice* device = is_open ? gateway.devices.find(one.key) : nullptr;
        if (request.kind == SubDeviceVerb::kOffline && device != nullptr && device->is_bound) {
            one.result = Result::kOk;
            set_state(gateway, one.key, "normal");
        } else if (request.kind != SubDeviceVerb::kOnline || one.result != Result::kOk) {
            continue;
        } else if (device == nullptr || device->access == nullptr) {  // It has changed since.
            one.result = Result::kNotBound;
        } else if (!device->is_online && gateway.online_count >= kSubDevicesOnlineMax) {
            one.result = Result::kTooMany;
        } else {
            set_state(gateway, one.key, {});
        }
    }
    if (request.kind == SubDeviceVerb::kList && !gateway.is_whole) {
        request.fault = "a set does not answer: try again";
    } else if (request.kind == SubDeviceVerb::kList) {
        const auto& all = gateway.devices.all();
        for (auto at = all.upper_bound(request.after); at != all.end(); ++at) {
            if (at->second.is_bound) {
                request.devices.push_back({at->first});
            }
        }
    }
    tell_changes(gateway);
    const dialect::Spoken said = dialect::sub_device_answer(request);
    if (!said.topic.empty() &&
        !send_to_one(uses_.connections, publish.nonce, said.topic, said.payload)) {
        request.fault = "the answer is larger than your Maximum Packet Size";
        request.devices.clear();
        send_to_one(uses_.connections, publish.nonce, said.topic,
                    dialect::sub_device_answer(request).payload);
    }
    acknowledge(uses_.connections, publish);
}

// Each step may end the connection, so this takes all that it needs from the gateway first.
void SubDeviceDoor::tell_changes(Gateway& gateway) {
    const std::uint64_t nonce = gateway.nonce;
    const std::string key = gateway.key;
    const auto unsubmitted = std::exchange(gateway.unsubmitted, {});
    const auto untold = std::exchange(gateway.untold, {});
    Connection* connection = uses_.connections.find_open(nonce);
    if (connection == nullptr) {
        return;
    }
    const shadow::Dialect spoken = connection->channel().membership()->product->features.dialect;
    std::vector<SubDeviceChanges::Change> changes;
    changes.reserve(unsubmitted.size());
    for (const auto& [device, reason] : unsubmitted) {
        changes.push_back({device, reason});
    }
    uses_.connections.step(
        *connection, [&](auto& session, auto& out) { session.devices().submit(changes, out); });
    std::vector<std::string> keys;
    for (auto at = untold.begin(); at != untold.end(); ++at) {
        keys.push_back(at->first);
        if (std::next(at) == untold.end() || std::next(at)->second != at->second ||
            keys.size() == dialect::kSubDevicesInMessageMax) {
            const dialect::Spoken notice =
                dialect::sub_device_notice(key, spoken, at->second, keys);
            if (!notice.topic.empty()) {
                send_to_one(uses_.connections, nonce, notice.topic, notice.payload);
            }
            keys.clear();
        }
    }
}

void SubDeviceDoor::tick_soon(const Gateway& gateway) {
    awaiting_tick_.insert(gateway.nonce);
    if (!tick_timer_.active()) {
        tick_timer_.start(kSubDeviceTickMs);
    }
}

void SubDeviceDoor::tick() {
    for (const std::uint64_t nonce : std::exchange(awaiting_tick_, {})) {
        if (Gateway* gateway = find(nonce)) {
            for (const std::string& key : std::exchange(gateway->failed, {})) {
                want_read(*gateway, key);
            }
            if (gateway->scan == Gateway::Scan::kFailed) {
                begin_scan(*gateway);
            }
            tell_changes(*gateway);
        }
    }
    start_reads();
}

void SubDeviceDoor::note_all_as_seen() {
    sweep_part_ = (sweep_part_ + 1) % kGatewaySweepParts;
    for (const auto& [nonce, gateway] : gateways_) {
        if (transport::slot_of(nonce) % kGatewaySweepParts != sweep_part_) {
            continue;
        }
        for (const auto& [key, device] : gateway.devices.all()) {
            if (device.is_online) {
                uses_.seen.note(key);
            }
        }
    }
}

}  // namespace causeway::net
