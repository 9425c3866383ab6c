// Searches and counts over sets that split, fall silent or run the previous release.
#include "gateway/admin/api/devices/devices_list.h"

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "core/base/concat.h"
#include "gateway/access/auth/product.h"

namespace causeway::api::devices_list_test {
namespace {

constexpr std::uint64_t kSearchedAtS = 1'800'000'000;

// The sets take turns in owning the records. Every shadow meets every condition.
class SearchedSets final : public Submitter, public Records {
public:
    [[nodiscard]] GroupId home(std::string_view /*name*/) const override { return ids[0]; }
    bool submit_to(GroupId /*set*/, std::string_view /*command*/,
                   const CommandTag& /*tag*/) override {
        return false;
    }
    bool withdraw(std::string_view /*name*/, const CommandTag& /*tag*/) override { return false; }
    [[nodiscard]] const std::vector<GroupId>& sets() const override { return ids; }
    void acknowledge(std::string_view /*name*/, const AckRange& /*range*/, bool /*now*/) override {}
    bool submit_unlogged(std::string_view /*name*/, const Publish& /*publish*/) override {
        return true;
    }
    [[nodiscard]] bool has_room(GroupId /*set*/) const override { return true; }
    [[nodiscard]] bool available(GroupId /*set*/) const override { return true; }
    [[nodiscard]] bool all_available() const override { return true; }
    [[nodiscard]] Records* records() override { return this; }
    void flush() override {}
    void find(std::string_view /*key*/, Take /*take*/) override {}
    void watch(Changed /*changed*/) override {}
    void read(GroupId set, const RecordQuery& query, Take take) override {
        reads_.push_back({set, query, std::move(take)});
    }

    void answer_all() {
        while (!reads_.empty()) {
            Waiting next = std::move(reads_.front());
            reads_.pop_front();
            if (++answered == splits_at) {
                ids.emplace_back(3);
            }
            RecordsFound found = found_by(next.set, next.query);
            next.take(next.set == silent ? nullptr : &found);
        }
    }

    std::vector<GroupId> ids{GroupId(1), GroupId(2)};
    std::vector<Record> held;  // in the order of their keys
    std::size_t slice_max = kRecordScanMax;
    std::size_t answered = 0;
    std::size_t splits_at = 0;  // a third set appears before this answer
    GroupId silent;
    std::map<std::string, std::uint64_t> last_seen_s;
    std::map<std::string, std::uint64_t> shown_ends_s;

private:
    struct Waiting {
        GroupId set;
        RecordQuery query;
        Take take;
    };

    [[nodiscard]] std::uint64_t seen_s(const std::string& key) const {
        return last_seen_s.contains(key) ? last_seen_s.at(key) : 0;
    }
    [[nodiscard]] RecordsFound scan(GroupId set, const RecordQuery& query) const {
        RecordsFound found;
        for (std::size_t i = 0; i < held.size() && !found.more; ++i) {
            const std::string& key = held[i].key;
            if (ids[i % ids.size()] == set && key.starts_with(query.key) && key > query.after) {
                found.more = found.records.size() == std::min<std::size_t>(query.max, slice_max);
                if (!found.more) {
                    found.records.push_back(held[i]);
                }
            }
        }
        return found;
    }
    [[nodiscard]] RecordsFound found_by(GroupId set, const RecordQuery& query) const {
        const auto search = shadow::search_of(query.key);
        if (!search) {
            return scan(set, query);
        }
        const RecordsFound devices = scan(set, {search->prefix, true, search->after, search->max});
        shadow::SearchSlice slice{{}, devices.more};
        for (const Record& record : devices.records) {
            slice.devices.push_back({record, true, {R"("2.0")"}, seen_s(record.key)});
            if (shown_ends_s.contains(record.key)) {
                slice.devices.back().certificate_ends_s = shown_ends_s.at(record.key);
                slice.devices.back().certificate_fingerprint = std::string(32, 'f');
            }
        }
        RecordsFound found;
        encode(slice, found.records.emplace_back().value);
        return found;
    }

    std::deque<Waiting> reads_;
};

class DeviceSearches : public testing::Test {
protected:
    // Of p/1000 to p/3999, each third is in the north and each tenth disabled.
    DeviceSearches() {
        records_.attach(&client_, &keys_);
        for (int n = 0; n < 3'000; ++n) {
            auth::Device device;
            device.enabled = n % 10 != 0;
            device.tags = {{"site.name", n % 3 == 0 ? "north" : "south"}};
            sets_.held.push_back({concat("p/", 1'000 + n), 1, auth::encode(device)});
        }
        sets_.held.push_back({"q/1", 1, auth::encode(auth::Device())});
        auto with_shadows = std::make_shared<auth::Product>();
        with_shadows->features.shadows = true;
        catalogue_.products.emplace("p", with_shadows);
        catalogue_.products.emplace("q", std::make_shared<auth::Product>());
        who_.role = access::Role::kOperator;
    }

    // The answer, with its status.
    Json ask(const std::string& query) {
        Json answer;
        const auto take = [&answer](const io::HttpResponse& response) {
            answer = Json::parse(response.body);
            answer["status"] = response.status;
        };
        Call call{loop_, {}, io::HttpResponder::local(take)};
        call.request.query = query;
        if (auto filter = device_filter_of(call.request, who_, catalogue_, kSearchedAtS * 1000)) {
            list_devices(records_, nullptr, std::move(*filter), call);
        } else {
            call.responder.respond(filter.error().response());
        }
        sets_.answer_all();
        return answer;
    }
    // The sum over all pages and products.
    int count(const std::string& query) {
        int sum = 0;
        for (Json page{{"next", ""}}; page.contains("next");) {
            page = ask(concat(query, "&count=true&after=", page.value("next", "")));
            for (const Json& row : page.at("counts")) {
                sum += row.value("all", 0);
            }
        }
        return sum;
    }

    SearchedSets sets_;
    SetClient client_{sets_, [] { return MonoMs{1}; }};
    keyring::Keyring keys_;
    RecordClient records_;
    auth::Catalogue catalogue_;
    access::Principal who_;
    io::Loop loop_;
};

TEST_F(DeviceSearches, CountsAreByProduct) {
    const Json answer = ask("count=true");
    EXPECT_EQ(answer.at("counts"), Json::parse(R"([
        {"product": "p", "all": 3000, "online": 0, "disabled": 300},
        {"product": "q", "all": 1, "online": 0, "disabled": 0}])"));
    EXPECT_EQ(answer.at("devices"), Json::array());
    EXPECT_FALSE(answer.contains("next"));
    EXPECT_FALSE(ask("count=true&presence=false").at("counts").at(0).contains("online"));
}

TEST_F(DeviceSearches, AllConditionsMustHold) {
    EXPECT_EQ(count("tag=site.name%3Dnorth"), 1'000);
    EXPECT_EQ(count("tag=site.name!%3Dnorth"), 2'001);
    EXPECT_EQ(count("tag=site.name&tag=site.name!%3Dnorth"), 2'000);
    EXPECT_EQ(count("tag=site.name=north&enabled=false&reported=firmware=2.0"), 100);
}

TEST_F(DeviceSearches, APageShowsTheValuesAndEndsAtItsLastDevice) {
    const Json page = ask("tag=site.name=north&reported=os.version=2.0&max=2&after=p/1000");
    ASSERT_EQ(page.at("devices").size(), 2U);
    EXPECT_EQ(page["devices"][0].at("key"), "p/1003");
    EXPECT_EQ(page["devices"][0].at("matched").dump(), R"({"reported.os.version":"2.0"})");
    EXPECT_EQ(page.at("next"), "p/1006");
    EXPECT_EQ(page.at("conditions"), 2);
}

TEST_F(DeviceSearches, SeveralValuesOfATagAreAlternatives) {
    EXPECT_EQ(count("tag=site.name=north&tag=site.name=south"), 3'000);
    EXPECT_EQ(count("tag=site.name=north&tag=site.name=south&tag=site.name!%3Dsouth"), 1'000);
    EXPECT_EQ(count("tag=site.name=north&tag=line=2"), 0);
}

TEST_F(DeviceSearches, NoEmptyPageFollowsAFullOne) {
    for (const char* search : {"tag=site.name=north", "tag=site.name=north&seen=false"}) {
        EXPECT_FALSE(ask(concat(search, "&max=1000")).contains("next")) << search;
        EXPECT_EQ(ask(concat(search, "&max=999")).value("next", ""), "p/3994") << search;
    }
}

TEST_F(DeviceSearches, ShortSlicesEndAPageEarly) {
    sets_.slice_max = 3;
    EXPECT_TRUE(ask("reported=a&count=true").contains("next"));
    EXPECT_EQ(sets_.answered, 2 * kDeviceRoundsMax);
    EXPECT_EQ(count("reported=a"), 3'001);
}

TEST_F(DeviceSearches, ASplitLosesAndDoublesNoDevice) {
    for (std::size_t at = 1; at <= 6; ++at) {
        sets_.ids.resize(2);
        sets_.splits_at = sets_.answered + at;
        EXPECT_EQ(count("reported=a"), 3'001) << at;
        EXPECT_EQ(sets_.ids.size(), 3U);
    }
}

TEST_F(DeviceSearches, NoAnswerLacksASet) {
    sets_.silent = GroupId(1);
    for (const char* query : {"reported=a", "count=true"}) {
        EXPECT_EQ(ask(query).at("error"), "set 1 does not answer: try again");
    }
}

TEST_F(DeviceSearches, ByCertificate) {
    const std::uint64_t now_s = kSearchedAtS;
    const std::string issuer(16, 'a');
    sets_.shown_ends_s = {{"p/1000", now_s + 60}, {"p/2000", now_s - 60}, {"q/1", now_s + 60}};
    auth::Device enrolled;
    enrolled.enrolled.certificates = {{std::string(32, '1'), std::string(64, 'f'), issuer, now_s,
                                       now_s + 864'000, auth::IssuedCertificate::State::kCurrent}};
    sets_.held.back().value = auth::encode(enrolled);
    EXPECT_EQ(count("expires_within=0s"), 1);
    EXPECT_EQ(count("expires_within=9d"), 2);
    EXPECT_EQ(count("expires_within=11d"), 3);
    EXPECT_EQ(count("expires_within=9d&issuer=" + issuer), 0);
    EXPECT_EQ(count("issuer=" + std::string(16, 'b')), 0);
    const Json devices = ask("issuer=" + issuer).at("devices");
    ASSERT_EQ(devices.size(), 1U);
    EXPECT_EQ(devices[0].at("certificate_ends_s"), now_s + 864'000);
    for (const char* wrong : {"expires_within=30", "expires_within=", "issuer=main",
                              "expires_within=2030-01-01T00:00:00Z"}) {
        EXPECT_EQ(ask(wrong).at("status"), 400) << wrong;
    }
    catalogue_.level = 21;
    EXPECT_EQ(ask("expires_within=30d").at("status"), 409);
}

TEST_F(DeviceSearches, ByLastSeen) {
    constexpr std::uint64_t kWeekS = 604'800;
    sets_.last_seen_s = {{"p/1001", kSearchedAtS - kWeekS - 1},
                         {"p/1002", kSearchedAtS - kWeekS},
                         {"p/3999", kSearchedAtS}};
    EXPECT_EQ(count("seen=false"), 2'998);
    EXPECT_EQ(count("seen_since=7d"), 2);
    EXPECT_EQ(count("not_seen_since=7d"), 2'999);
    EXPECT_EQ(count("seen_since=30d&not_seen_since=1h&tag=site.name=south"), 2);
    EXPECT_EQ(count("seen_since=2027-01-15T08:00:00Z"), 1);
    const Json lapsed = ask("not_seen_since=7d&seen=true").at("devices");
    ASSERT_EQ(lapsed.size(), 1U);
    EXPECT_EQ(lapsed[0].at("last_seen_ms"), (kSearchedAtS - kWeekS - 1) * 1000);
    EXPECT_EQ(lapsed[0].at("online"), false);
    EXPECT_TRUE(ask("max=1").at("devices").at(0).at("last_seen_ms").is_null());
}

TEST_F(DeviceSearches, ADeviceThatIsOnlineIsSeenWhateverIsStored) {
    DeviceFilter filter;
    filter.not_seen_since_ms = 5'000;
    EXPECT_TRUE(filter.selects_presence(false, 4));
    EXPECT_FALSE(filter.selects_presence(true, 4));
    filter = {};
    filter.seen = false;
    EXPECT_TRUE(filter.selects_presence(false, 0));
    EXPECT_FALSE(filter.selects_presence(true, 0));
}

TEST_F(DeviceSearches, AnUnreadableRecordIsNotPassedOver) {
    sets_.held[5].value = "\xFF";
    EXPECT_EQ(ask("tag=site.name=south").at("status"), 409);
    EXPECT_EQ(ask("").at("status"), 200);
}

TEST_F(DeviceSearches, ShadowsNeedTheRightToReadThem) {
    who_.areas = {access::Area::kRules};
    EXPECT_EQ(ask("reported=a").at("status"), 403);
    who_.areas = {};
    who_.role = access::Role::kReadOnly;
    for (const char* query : {"reported=a", "desired=a&count=true", "%72eported=a"}) {
        EXPECT_EQ(ask(query).at("status"), 403) << query;
    }
    EXPECT_EQ(sets_.answered, 0U);
    EXPECT_EQ(count("tag=site.name"), 3'000);
}

TEST_F(DeviceSearches, AMistakeGivesNoEmptyList) {
    std::string most;
    for (std::size_t n = 0; n < shadow::kConditionsMax; ++n) {
        most += "&desired=a";
    }
    const std::map<std::string, int> statuses{{"tag=", 400},
                                              {"tag=a%20b", 400},
                                              {"reported=a%3D%", 400},
                                              {"shadow=x", 400},
                                              {"count=yes", 400},
                                              {"seen=never", 400},
                                              {"seen_since=", 400},
                                              {"not_seen_since=7", 400},
                                              {"product=r&seen=false", 404},
                                              {"reported=a&shadow=x/y", 400},
                                              {most, 200},
                                              {most + "&tag=a", 400},
                                              {"product=r", 200},
                                              {"product=r&count=true", 404},
                                              {"product=q&reported=a", 409}};
    for (const auto& [query, status] : statuses) {
        EXPECT_EQ(ask(query).at("status"), status) << query;
    }
}

}  // namespace
}  // namespace causeway::api::devices_list_test
