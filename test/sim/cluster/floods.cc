#include "test/sim/cluster/floods.h"

#include <absl/strings/str_cat.h>

#include "test/sim/cluster/settled.h"

namespace causeway::sim {

std::uint64_t WillRule::route(const Publish& publish, SetMs /*now*/, std::string& outputs) {
    if (interested(publish.topic)) {
        append_route_output({RouteKind::kSink, "wills", {}, publish.body, 0, 0, false, {}},
                            outputs);
    }
    return 1;
}

void Floods::begin_round() {
    std::vector<GroupId> sets = fleet_.sets();
    const GroupId from = world_.any_of(sets);
    std::erase(sets, from);
    const GroupId to = world_.any_of(sets);
    flows_.clear();
    settings_.narrow = {};
    wait(kSecond);  // for the leaders to log the limits of this round
    switch (rounds_left_ % 4) {
        case 0:
            crossing_round(from, to);
            break;
        case 1:
            full_round(from, to);
            break;
        case 2:
            lossy_round(from, to);
            break;
        default:
            away_round(from, to);
    }
    steps_.push_back({"every brake opens", [this] { cluster_.network.lose_items({}); },
                      [this] { return shut_brake(cluster_.nodes).empty(); }});
}

std::string Floods::name_in(GroupId set) {
    std::string name;
    while (name.empty() || cluster_.truth().slots.set_of(name) != set) {
        name = absl::StrCat("f/", ++names_);
    }
    return name;
}

Floods::Flow& Floods::connect(const Homes& homes) {
    Flow& flow = flows_.emplace_back(Flow{add_probe(name_in(homes.device)),
                                          add_probe(name_in(homes.app)), name_in(homes.topic)});
    steps_.push_back({"clients connect", [&flow] {
                          flow.device.connect({}).write();
                          flow.app.connect({.receive_maximum = 1000});
                          flow.app.subscribe(flow.topic + "/#", 1).write();
                      }});
    return flow;
}

void Floods::expect_all(Flow& flow) {
    steps_.push_back({"the end of a flood arrives", [] {},
                      [&flow] { return flow.app.has(std::to_string(flow.sent.size() - 1)); }});
    steps_.push_back({"", [this, &flow] {
                          if (!in_order(flow.app, flow.sent)) {
                              fail("of a flood a subscriber has" + payloads_of(flow.app));
                          }
                      }});
}

void Floods::wait(TimeUs span) {
    steps_.push_back({"time passes", [this, span] { wait_until_ = world_.now() + span; },
                      [this] { return world_.now() >= wait_until_; }});
}

void Floods::flood(Flow& flow, const std::vector<std::uint8_t>& qos) {
    for (std::uint64_t left = settings_.bounds.exchange.brake_backlog_items + 12; left > 0;
         --left) {
        const std::string payload = std::to_string(flow.sent.size());
        flow.sent.push_back(left == 1 ? qos.back() : world_.any_of(qos));
        flow.device.publish(flow.topic, payload, flow.sent.back());
    }
    flow.device.write();
}

// QoS 2 is forwarded to the topic's set, and its copies come back. So each set feeds the other's
// way.
void Floods::crossing_round(GroupId from, GroupId to) {
    invariant_ = "INV-brake";
    Flow& forth = connect({.device = from, .topic = to, .app = from});
    Flow& back = connect({.device = to, .topic = from, .app = to});
    const auto both = [this, &forth, &back] {
        flood(forth, {2});
        flood(back, {2});
    };
    steps_.insert(steps_.end(), 2, {"a flood in both directions is taken", both});
    expect_all(forth);
    expect_all(back);
}

void Floods::away_round(GroupId from, GroupId to) {
    invariant_ = "INV-brake";
    Flow& flow = connect({.device = to, .topic = from, .app = to});
    steps_.push_back({"", [this, from, to] { cluster_.network.lose_items({from, to, 1}); }});
    const Step wave{"a flood for a set that is away is taken", [this, &flow] { flood(flow, {1}); }};
    steps_.insert(steps_.end(), 3, wave);
    steps_.push_back({"a flood behind a backlog is taken", [this, &flow] {
                          cluster_.network.lose_items({});
                          flood(flow, {1});
                      }});
    expect_all(flow);
}

void Floods::lossy_round(GroupId from, GroupId to) {
    invariant_ = "INV-in-turn";
    Flow& flow = connect({.device = from, .topic = from, .app = to});
    steps_.push_back({"", [this, from, to] { cluster_.network.lose_items({from, to, 10}); }});
    steps_.insert(steps_.end(), 2, {"a flood is taken", [this, &flow] { flood(flow, {0, 1, 1}); }});
    expect_all(flow);
}

// The wills also find the table of retained messages and the outbox of their rule full.
void Floods::full_round(GroupId from, GroupId to) {
    invariant_ = "INV-nothing-evicted";
    settings_.narrow = {.peer_messages_max = 8, .retained_max = 1, .outbox_messages_max = 1};
    Flow& flow = connect({.device = from, .topic = from, .app = to});
    Probe& mourner = add_probe(name_in(to));
    std::vector<Probe*> dying;
    steps_.push_back({"a client connects", [&mourner] { mourner.connect({}).write(); }});
    for (const GroupId set : {from, to, to}) {
        Probe* device = dying.emplace_back(&add_probe(name_in(from)));
        steps_.push_back({"a will is left", [&mourner, device, will = name_in(set) + "/will"] {
                              mourner.subscribe(will, 1).write();
                              device->connect({.will_topic = will, .will_retain = true}).write();
                          }});
    }
    wait(kSecond);  // for the way to empty
    flow.device.may_be_refused = true;
    const auto wave = [this, &flow] { flood(flow, {1}); };
    steps_.push_back({"", [this, from, to] { cluster_.network.lose_items({from, to, 1}); }});
    steps_.push_back({"a flood is answered", wave});
    steps_.push_back(
        {"a full way refuses publishes", wave, [&flow] { return flow.device.refusals() != 0; }});
    steps_.push_back({"", [dying] { std::ranges::for_each(dying, &Probe::cut); }});
    wait(kSecond);
    steps_.push_back({"every will and all that was acknowledged arrives",
                      [this] { cluster_.network.lose_items({}); },
                      [&flow, &mourner, dying] {
                          return mourner.got.size() == dying.size() &&
                                 flow.app.got.size() + flow.device.refusals() == flow.sent.size();
                      }});
}

}  // namespace causeway::sim
