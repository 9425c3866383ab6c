// Who takes part in a run: publishers, subscribers and readers of retained messages, drawn.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/random.h"
#include "core/message/slots.h"
#include "test/sim/cluster/device.h"

namespace causeway::sim {

// What is published there goes to the queue too (app.h).
inline constexpr std::string_view kQueueFilter = "d/+/t1";

// All have all faults and all that an operator does. A light run has one slow publisher without a
// will and one subscriber, so that many more seeds fit into the same time. A run of queues has
// these two, and the apps of queue_apps.h. A run of rules is a full one with those of rule_state.h.
// A broker run is a light one with the rounds of one_broker.h. A run of streams has three
// publishers, a subscriber, and the apps of stream_apps.h. A run of shadows
// is a light one with the devices and apps of shadow_apps.h. A run of floods is a light one with
// the rounds of floods.h.
enum class Workload : std::uint8_t {
    kFull,
    kLight,
    kQueues,
    kRules,
    kBroker,
    kStreams,
    kShadows,
    kFloods
};

std::vector<DeviceOptions> draw_devices(Random& random, Workload workload);
// Effect: client ids say nothing of topics, which may all have one prefix. Publishers send floods,
// and some of them also subscribe.
void vary_as_fleet(Random& random, std::vector<DeviceOptions>& devices);
// Effect: subscribers and some topics get other slots in each run, and a will that comes twice
// shows.
void vary_for_splits(Random& random, std::vector<DeviceOptions>& devices);
// Effect: adds the members of crew.h.
void draw_crew(Random& random, std::vector<DeviceOptions>& devices);
// Effect: subscribers see the mark of a late message, and many connections outlast an outage.
void vary_for_covers(Random& random, std::vector<DeviceOptions>& devices);
// Effect: three publishers or more, whose client ids say nothing of their topics, have most of
// those under the one to three prefixes that are returned. The first has all retained messages.
std::vector<std::string> vary_for_spreading(Random& random, std::vector<DeviceOptions>& devices);
// Effect: adds subscribers whose filters under the prefix name them, so that their sets fold these.
// Some also watch a neighbour's topic. All publishers send to some of them.
void add_downlinks(Random& random, const std::string& prefix, std::vector<DeviceOptions>& devices);
// Effect: adds a broadcaster and its sleepers, enough of which are in one set to form audiences.
// Also adds workers of crew.h in all sets, who come and go, and a publisher of their jobs.
void add_sleepers(Random& random, const SlotMap& slots, std::vector<DeviceOptions>& devices);

}  // namespace causeway::sim
