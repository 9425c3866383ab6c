#include "test/sim/cluster/population.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

namespace causeway::sim {
namespace {

std::string topic(std::size_t device, std::size_t n) {
    return "d/p" + std::to_string(device) + "/t" + std::to_string(n);
}

std::string retained_topic(std::size_t device) { return "d/p" + std::to_string(device) + "/state"; }

mqtt::Version draw_version(Random& random) {
    return random.chance(1, 2) ? mqtt::Version::k5 : mqtt::Version::k311;
}

DeviceOptions draw_publisher(Random& random, std::size_t i, std::size_t publishers) {
    DeviceOptions options;
    options.name = options.prefix = "d/p" + std::to_string(i);
    options.version = draw_version(random);
    options.persistent = random.chance(3, 4);
    options.will = random.chance(1, 2);
    if (options.persistent && options.version == mqtt::Version::k5 && random.chance(1, 2)) {
        options.will_delay_s = options.will ? 6 : 0;
        options.expiry_s = 14;
    }
    options.act_every = random.between(20, 200) * kMs;
    options.topics = {topic(i, 0), topic(i, 1), topic((i + 1) % publishers, 9)};
    options.qos = {1};
    if (random.chance(2, 3)) {
        options.qos.push_back(2);
    }
    if (random.chance(1, 3)) {
        options.qos.push_back(0);
    }
    if (random.chance(1, 2)) {
        options.retained = retained_topic(i);
    }
    return options;
}

DeviceOptions draw_subscriber(Random& random, std::size_t i) {
    DeviceOptions options;
    options.name = "s/c" + std::to_string(i);
    options.version = draw_version(random);
    options.persistent = i == 0 || random.chance(3, 4);
    options.receive_maximum = static_cast<std::uint16_t>(random.chance(1, 2) ? 2 : 50);
    options.read_delay = random.chance(1, 5) ? 30 * kMs : 0;
    options.act_every = random.between(50, 300) * kMs;
    const auto qos = [&] { return static_cast<std::uint8_t>(1 + random.below(2)); };
    switch (random.below(3)) {
        case 0:
            options.filters = {{"d/#", qos()}};
            break;
        case 1:
            options.filters = {{"d/+/t0", qos()}, {topic(0, 1), qos()}, {"+/p1/#", qos()}};
            break;
        default:
            options.filters = {{topic(0, 0), qos()}, {topic(1, 0), qos()}, {"w/#", qos()}};
            break;
    }
    if (i == 0) {
        // A device follows each filter by itself, so one twin would unsubscribe the other.
        std::erase_if(options.filters, [](const auto& one) { return one.filter == "w/#"; });
        options.filters.push_back({"w/#", 2});
    }
    return options;
}

DeviceOptions draw_reader(Random& random, std::size_t publisher) {
    DeviceOptions options;
    options.name = "r/c" + std::to_string(publisher);
    options.version = draw_version(random);
    options.persistent = false;
    options.reader = true;
    options.act_every = random.between(30, 200) * kMs;
    options.filters = {{retained_topic(publisher), static_cast<std::uint8_t>(random.below(3))}};
    return options;
}

// The subscriber's copies compete with records for the way between sets.
std::vector<DeviceOptions> draw_for_streams(Random& random) {
    constexpr std::size_t kPublishers = 3;
    std::vector<DeviceOptions> devices{draw_subscriber(random, 0)};
    for (std::size_t i = 0; i < kPublishers; ++i) {
        DeviceOptions& publisher = devices.emplace_back(draw_publisher(random, i, kPublishers));
        publisher.will = false;
        publisher.will_delay_s = 0;
        publisher.retained.clear();
        publisher.topics[1] = topic(i + kPublishers, 2);  // and not that of the queue
        publisher.act_every += 100 * kMs;
    }
    return devices;
}

void publish_under(Random& random, const std::vector<std::string>& prefixes, std::size_t i,
                   DeviceOptions& device) {
    const auto any = [&] { return prefixes[random.below(prefixes.size())]; };
    for (std::string& one : device.topics) {
        if (random.chance(3, 4)) {
            one.replace(0, one.rfind('/'), any());
        }
    }
    device.topics.push_back(any() + "/" + std::to_string(i) + "/up");
    device.prefix = any() + "/" + device.name;
    if (!device.retained.empty()) {
        device.retained.insert(0, prefixes.front() + "/");
    }
}

// A wildcard in the prefix would make every home forward, with or without a hint. The first filter
// is the form of the next two, which then share its hint, and it is the one that ends most often.
void subscribe_under(Random& random, const std::vector<std::string>& prefixes,
                     const std::string& will_stem, DeviceOptions& device) {
    std::vector<DeviceOptions::Filter> filters;
    for (const std::string& prefix : prefixes) {
        for (const char* rest : {"/+/up", "/0/up", "/1/up", "/t0", "/t1"}) {
            if (random.chance(1, 2)) {
                filters.push_back({prefix + rest, static_cast<std::uint8_t>(1 + random.below(2))});
            }
        }
        if (random.chance(1, 6)) {
            filters.push_back({prefix + "/#", static_cast<std::uint8_t>(random.below(3))});
        }
    }
    for (const DeviceOptions::Filter& one : device.filters) {
        if (one.filter == "w/#") {
            filters.push_back({will_stem + "#", one.qos});
        }
    }
    device.filters = std::move(filters);
}

// The rest of a name decides in which half of a split it is.
std::string name_in_set(Random& random, const SlotMap& slots, GroupId set,
                        const std::string& stem) {
    while (true) {
        if (std::string name = stem + "-" + std::to_string(random.below(1000));
            slots.set_of(name) == set) {
            return name;
        }
    }
}

DeviceOptions draw_sleeper(Random& random, std::string name) {
    DeviceOptions sleeper;
    sleeper.name = std::move(name);
    sleeper.version = draw_version(random);
    sleeper.receive_maximum = static_cast<std::uint16_t>(random.chance(1, 2) ? 3 : 50);
    sleeper.read_delay = random.chance(1, 3) ? 30 * kMs : 0;
    sleeper.act_every = 200 * kMs;
    sleeper.awake_max = 400 * kMs;
    sleeper.asleep_max = random.between(2, 12) * kSecond;
    // Another QoS makes another audience.
    sleeper.filters = {{"b/+/0", static_cast<std::uint8_t>(random.chance(1, 3) ? 1 : 2)}};
    if (random.chance(1, 2)) {
        // The first two overlap with the common filter, and the last does not.
        constexpr std::array kOwnFilters{"b/all/0", "b/all/#", "b/all/1"};
        sleeper.filters.push_back({kOwnFilters.at(random.below(kOwnFilters.size())),
                                   static_cast<std::uint8_t>(1 + random.below(2))});
    }
    return sleeper;
}

DeviceOptions draw_sender(Random& random, std::string name, std::vector<std::string> topics) {
    DeviceOptions sender;
    sender.name = std::move(name);
    sender.version = draw_version(random);
    sender.steady = true;
    sender.act_every = 200 * kMs;
    sender.publishes_max = 250;  // An inbox that the settings draw holds them all.
    sender.topics = std::move(topics);
    sender.qos = {1, 1, 2};
    return sender;
}

}  // namespace

void vary_as_fleet(Random& random, std::vector<DeviceOptions>& devices) {
    const bool one_prefix = random.chance(1, 2);
    for (DeviceOptions& device : devices) {
        device.name = std::to_string(random.below(1000)) + device.name;
        if (device.topics.empty()) {
            continue;
        }
        device.flood = random.between(16, 48);
        if (one_prefix) {
            device.prefix = "d/p0/" + device.name;
            for (std::string& one : device.topics) {
                one.replace(0, one.rfind('/'), "d/p0");
            }
        }
        // Its acknowledgements then share a socket with publishes that wait for a brake.
        if (random.chance(1, 3)) {
            device.filters = {{"d/+/t9", 1}};
            device.receive_maximum = static_cast<std::uint16_t>(random.between(1, 8));
        }
    }
}

void vary_for_splits(Random& random, std::vector<DeviceOptions>& devices) {
    for (DeviceOptions& device : devices) {
        device.will_qos = 2;
        if (device.topics.empty()) {
            device.name += "-" + std::to_string(random.below(100));
        } else {
            device.topics.push_back(topic(random.between(10, 99), 0));
            device.topics.push_back(topic(random.between(10, 99), 9));
        }
    }
}

void vary_for_covers(Random& random, std::vector<DeviceOptions>& devices) {
    for (DeviceOptions& device : devices) {
        device.steady = random.chance(2, 3);
        if (!device.filters.empty()) {
            device.version = mqtt::Version::k5;
        }
        if (random.chance(1, 2)) {
            std::erase(device.qos, 2);  // which would soon take all its packet ids
        }
    }
}

std::vector<std::string> vary_for_spreading(Random& random, std::vector<DeviceOptions>& devices) {
    const auto publishes = [](const DeviceOptions& one) { return !one.topics.empty(); };
    while (std::ranges::count_if(devices, publishes) < 3) {
        DeviceOptions twin = *std::ranges::find_if(devices, publishes);
        twin.name += "-" + std::to_string(devices.size());
        devices.push_back(std::move(twin));
    }
    std::vector<std::string> prefixes{"d/p" +
                                      std::to_string(random.chance(1, 2) ? 0 : random.below(5))};
    if (random.chance(1, 2)) {
        prefixes.push_back("d/p" + std::to_string(random.between(5, 10)));
    }
    const bool wills = std::ranges::any_of(devices, &DeviceOptions::will) && random.chance(1, 2);
    const std::string will_stem = wills ? "w/all/" : "w/";
    const bool by_hints = random.chance(2, 3);
    std::size_t publishers = 0;
    for (DeviceOptions& device : devices) {
        device.name = std::to_string(random.below(1000)) + device.name;
        device.will_stem = will_stem;
        if (publishes(device)) {
            publish_under(random, prefixes, publishers++, device);
        } else if (device.reader) {
            device.filters.front().filter.insert(0, prefixes.front() + "/");
        } else if (by_hints && !device.of_crew) {
            subscribe_under(random, prefixes, will_stem, device);
        }
    }
    if (wills) {
        prefixes.emplace_back("w/all");
    }
    return prefixes;
}

void add_downlinks(Random& random, const std::string& prefix, std::vector<DeviceOptions>& devices) {
    DeviceOptions receiver = *std::ranges::find_if(devices, [](const DeviceOptions& one) {
        return one.topics.empty() && !one.reader && !one.of_crew;
    });
    const std::string tail = random.chance(1, 4) ? "/#" : "/down";
    std::vector<std::string> downlinks;
    for (std::size_t i = random.between(4, 7); i > 0; --i) {
        receiver.name = "n" + std::to_string(i) + "/d" + std::to_string(random.below(1000));
        receiver.persistent = random.chance(3, 4);
        const std::string stem = prefix + "/" + receiver.name;
        receiver.filters = {{stem + tail, static_cast<std::uint8_t>(1 + random.below(2))}};
        if (!downlinks.empty() && random.chance(1, 4)) {
            receiver.filters.push_back(devices.back().filters.front());
        }
        downlinks.push_back(stem + "/down");
        devices.push_back(receiver);
    }
    std::size_t next = 0;
    for (DeviceOptions& device : devices) {
        for (std::size_t count = device.topics.empty() ? 0 : 2; count > 0; --count) {
            device.topics.push_back(downlinks[next++ % downlinks.size()]);
        }
    }
}

void add_sleepers(Random& random, const SlotMap& slots, std::vector<DeviceOptions>& devices) {
    const std::vector<GroupId> sets = slots.sets();
    const std::size_t home = random.below(sets.size());
    const auto name = [&](const char* stem, std::size_t set) {
        return name_in_set(random, slots, sets[set % sets.size()],
                           stem + std::to_string(devices.size()));
    };
    const bool has_second_common_filter = random.chance(1, 3);
    for (std::size_t i = random.between(9, 11); i > 0; --i) {
        DeviceOptions sleeper = draw_sleeper(random, name("z/c", home));
        if (has_second_common_filter) {
            sleeper.filters.push_back({"b/some/+", 1});
        }
        devices.push_back(std::move(sleeper));
    }
    devices.push_back(draw_sender(random, name("b/c", random.below(sets.size())),
                                  {"b/all/0", "b/all/1", "b/some/0"}));
    for (std::size_t i = random.between(2, 4); i > 0; --i) {
        DeviceOptions worker = draw_sleeper(random, name("m/c", home + i));
        worker.of_crew = true;
        worker.version = mqtt::Version::k5;
        worker.receive_maximum = static_cast<std::uint16_t>(random.between(1, 3));
        worker.awake_max = kSecond;
        worker.filters = {{Crew::shared_filter(), static_cast<std::uint8_t>(1 + random.below(2))}};
        devices.push_back(std::move(worker));
    }
    devices.push_back(
        draw_sender(random, name("j/c", random.below(sets.size())),
                    {topic(random.between(10, 49), 0), topic(random.between(50, 99), 0)}));
}

void draw_crew(Random& random, std::vector<DeviceOptions>& devices) {
    for (std::size_t i = random.between(1, 3); i > 0; --i) {
        DeviceOptions& member = devices.emplace_back(draw_subscriber(random, i));
        member.name = "m/c" + std::to_string(i);
        member.persistent = member.of_crew = true;
        member.filters = {{Crew::shared_filter(), 2}};
    }
}

std::vector<DeviceOptions> draw_devices(Random& random, Workload workload) {
    if (workload == Workload::kStreams) {
        return draw_for_streams(random);
    }
    if (workload != Workload::kFull && workload != Workload::kRules) {
        DeviceOptions publisher = draw_publisher(random, 0, 1);
        DeviceOptions subscriber = draw_subscriber(random, 0);
        publisher.will = false;
        publisher.will_delay_s = 0;
        publisher.topics = {topic(0, 0)};
        publisher.act_every = subscriber.act_every = 600 * kMs;
        return {publisher, subscriber};
    }
    std::vector<DeviceOptions> devices;
    const std::size_t publishers = 3 + random.below(3);
    const std::size_t subscribers = 2 + random.below(3);
    for (std::size_t i = 0; i < publishers; ++i) {
        devices.push_back(draw_publisher(random, i, publishers));
    }
    for (std::size_t i = 0; i < subscribers; ++i) {
        devices.push_back(draw_subscriber(random, i));
    }
    for (std::size_t i = 0; i < publishers; ++i) {
        if (!devices[i].retained.empty()) {
            devices.push_back(draw_reader(random, i));
        }
    }
    return devices;
}

}  // namespace causeway::sim
