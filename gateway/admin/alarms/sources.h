// What only the root knows of a node, and tells the alarms when they look. Admin loop.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <vector>

namespace causeway::alarms {

// A part of the program that runs from files.
struct FilesState {
    std::string part;
    std::string trouble;                                             // empty: none
    std::int64_t ends_s = std::numeric_limits<std::int64_t>::max();  // its certificate
};

struct SinkState {
    std::string sink;
    std::string trouble;  // empty: none
    std::uint64_t oldest_age_ms = 0;
};

struct Sources {
    using TakeSinks = std::function<void(std::vector<SinkState>)>;

    std::function<std::vector<FilesState>()> files;
    std::function<std::vector<std::string>()> suspended_rules;
    std::function<std::vector<std::string>()> sink_dead_letters;  // names of queues
    std::function<void(TakeSinks)> sinks;                         // answers later
};

}  // namespace causeway::alarms
