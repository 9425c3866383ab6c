#include "gateway/access/transport/recheck.h"

#include <utility>

#include <gtest/gtest.h>

#include "test/gateway/access/transport/manual_clock.h"

namespace causeway::transport {
namespace {

using Lines = std::vector<std::string>;
using Status = auth::DeviceLookup::Status;

// A connection's nonce is its slot.
class RecheckTest : public testing::Test, public Recheck::Host {
protected:
    [[nodiscard]] std::size_t slot_count() const override { return slots.size(); }
    [[nodiscard]] std::optional<Recheck::Client> client_at(std::size_t slot) const override {
        return slots[slot] ? std::optional(Recheck::Client{slot, *slots[slot]}) : std::nullopt;
    }
    void look_up(std::string_view device_key, auth::Registry::Found found) override {
        done.push_back("ask " + std::string(device_key));
        asked.push_back(std::move(found));
    }
    void check_trust(std::uint64_t nonce) override {
        done.push_back("trust " + std::to_string(nonce));
    }
    void check_catalogue(std::uint64_t nonce) override {
        done.push_back("catalogue " + std::to_string(nonce));
    }
    void check_device(std::uint64_t nonce, std::shared_ptr<const auth::Device> device) override {
        done.push_back((device ? "record " : "gone ") + std::to_string(nonce));
    }

    Lines turn(MonoMs later = 0) {
        clock.now += later;
        clock.wake.reset();
        recheck.end_turn();
        return std::exchange(done, {});
    }
    Lines answer(Status status) {
        for (auto& found : std::exchange(asked, {})) {
            found({status, status == Status::kFound ? std::make_shared<auth::Device>() : nullptr});
        }
        return std::exchange(done, {});
    }

    // Device keys. The second slot is free, and the third client is no device.
    std::vector<std::optional<std::string>> slots{"p/a", std::nullopt, "", "p/b", "p/a"};
    std::vector<auth::Registry::Found> asked;
    Lines done;
    ManualClock clock;
    Recheck recheck{clock, *this};
};

TEST_F(RecheckTest, LooksOnlyAtTheConnectionsOfADeviceThatChanged) {
    recheck.on_registry_changed({"p/a"}, false, false);
    EXPECT_EQ(turn(), (Lines{"ask p/a", "ask p/a"}));
    EXPECT_EQ(answer(Status::kFound), (Lines{"record 0", "record 4"}));
    EXPECT_EQ(turn(), Lines{});
    EXPECT_FALSE(clock.wake);
}

TEST_F(RecheckTest, ProductsAndBansConcernEverybodyAndNeedNoLookup) {
    recheck.on_registry_changed({}, false, true);
    recheck.on_registry_changed({"p/b"}, false, false);
    EXPECT_EQ(turn(), (Lines{"catalogue 0", "catalogue 2", "ask p/b", "catalogue 4"}));
}

TEST_F(RecheckTest, WithoutAnAnswerItAsksAgainASecondLater) {
    recheck.on_registry_changed({"p/b"}, false, false);
    turn();
    EXPECT_EQ(answer(Status::kUnavailable), Lines{});
    EXPECT_EQ(turn(400), Lines{});
    EXPECT_EQ(clock.wake, 600U);
    EXPECT_EQ(turn(600), Lines{"ask p/b"});
    EXPECT_EQ(answer(Status::kNone), Lines{"gone 3"});
}

TEST_F(RecheckTest, SleepsWhileTooManyLookupsAreUnderWay) {
    slots.assign(300, "p/a");
    recheck.on_registry_changed({}, true, false);
    EXPECT_EQ(turn().size(), 256U);
    EXPECT_EQ(turn(), Lines{});
    EXPECT_FALSE(clock.wake);
    answer(Status::kFound);
    EXPECT_EQ(clock.wake, 0U);
    EXPECT_EQ(turn().size(), 44U);
}

TEST_F(RecheckTest, AChangeBehindTheWalkIsTheNextWalks) {
    slots.assign(5'000, "");
    slots[0] = "p/a";
    recheck.on_registry_changed({}, false, true);
    EXPECT_EQ(turn().size(), 4'096U);
    recheck.on_registry_changed({"p/a"}, false, false);
    EXPECT_EQ(turn().size(), 904U);
    EXPECT_EQ(clock.wake, 0U);
    EXPECT_EQ(turn(), Lines{"ask p/a"});
}

TEST_F(RecheckTest, TooManyNamesStandForAllDevices) {
    Lines names(65'537);
    for (std::size_t i = 0; i < names.size(); ++i) {
        names[i] = std::to_string(i);
    }
    recheck.on_registry_changed(names, false, false);
    EXPECT_EQ(turn(), (Lines{"ask p/a", "ask p/b", "ask p/a"}));
}

TEST_F(RecheckTest, AnotherChangeOfTrustBeginsItsWalkAnew) {
    slots.resize(259, "");
    recheck.on_trust_changed();
    const Lines first = turn();
    EXPECT_EQ(first.size(), 256U);
    EXPECT_EQ(clock.wake, 0U);
    recheck.on_trust_changed();
    EXPECT_EQ(turn(), first);
    EXPECT_EQ(turn(), (Lines{"trust 2", "trust 0"}));
    EXPECT_FALSE(clock.wake);
}

}  // namespace
}  // namespace causeway::transport
