// What only the root knows of a node, and tells the alarms when they look. Admin loop.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/message/usage.h"

namespace causeway::alarms {

// The end of a CA of clients, or of its revocation list. Times are in seconds since 1970.
struct TrustEnd {
    std::string ca;
    std::int64_t ends_s = 0;
    std::int64_t late_from_s = 0;  // Before this, a successor is not due yet.
    bool locks_out = true;         // Clients are refused after the end.
};

// A part of the program that runs from files.
struct FilesState {
    std::string part;
    std::string trouble;                                             // empty: none
    std::int64_t ends_s = std::numeric_limits<std::int64_t>::max();  // its certificate
    // In the order of their ends. A part that has these has no certificate of its own.
    std::vector<TrustEnd> authorities{};
    std::vector<TrustEnd> lists{};
};

// The certificates of the enabled devices of one product.
struct DeviceCertificates {
    std::uint64_t valid = 0;   // and not ending
    std::uint64_t ending = 0;  // soon
    std::uint64_t ended = 0;   // lately
    std::uint64_t lapsed = 0;  // They ended long ago, or their devices log in without them.
    std::uint64_t urgent = 0;  // those of `ending` whose time is nearly over
    std::int64_t first_end_s = std::numeric_limits<std::int64_t>::max();  // of `ending`
};
using CertificatesByProduct = std::map<std::string, DeviceCertificates>;

struct SinkState {
    std::string sink;
    std::string trouble;  // empty: none
    std::uint64_t oldest_age_ms = 0;
};

// The state of the streams of the whole hub.
struct StreamsState {
    std::vector<std::pair<std::string, std::uint64_t>> lag_of_groups{};
    std::map<std::uint64_t, std::uint64_t> bytes_of_sets{};
    std::uint64_t set_bytes_max = 0;
};

// How full a budget of a set is, or a quota, and who holds most of it.
struct Fullness {
    Budget budget{};
    std::uint64_t set = 0;
    std::uint64_t percent = 0;
    std::string owner{};
    std::uint64_t owner_percent = 0;   // of what is used
    std::string member{};              // the owner's largest; empty: none is known
    std::uint64_t member_percent = 0;  // of what is used
    bool per_device = false;           // `percent` is that of the member, of the quota for each
};

struct UsageState {
    std::vector<Fullness> budgets{};  // the fullest set of each, and every set of stream_bytes
    std::vector<Fullness> quotas{};
    std::optional<CertificatesByProduct> certificates{};  // Nothing: they are not counted yet.
};

struct CampusState {
    std::string other{};
    std::uint64_t lag_ms = 0;
    std::string trouble{};  // empty: none
    bool sealed = false;
};

struct Sources {
    using TakeSinks = std::function<void(std::vector<SinkState>)>;

    std::function<std::vector<FilesState>()> files;
    std::function<std::vector<std::string>()> suspended_rules;
    // The failing rules, each with the percentage of its last messages on which it failed.
    std::function<std::map<std::string, std::uint32_t>(std::uint64_t wall_ms)> failing_rules;
    std::function<std::vector<std::string>()> sink_dead_letters;  // names of queues
    std::function<void(TakeSinks)> sinks;                         // answers later
    std::function<StreamsState(bool in_charge)> streams;          // one node is in charge
    std::function<UsageState(bool in_charge)> usage;
    std::function<CampusState()> campus;
};

}  // namespace causeway::alarms
