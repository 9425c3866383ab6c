// Changes of devices while others change them, by a set that answers as the test says.
#include "gateway/admin/api/devices/devices_api.h"

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "core/io/http_connection.h"
#include "core/message/level.h"

namespace causeway::api {
namespace {

// Answers when it is told to, and keeps records as core/state does.
class TestSet final : public Submitter, public Records {
public:
    [[nodiscard]] GroupId home(std::string_view) const override { return sets_[0]; }
    bool submit_to(GroupId, std::string_view command, const CommandTag& tag) override {
        commands_.emplace_back(std::string(command), tag);
        return true;
    }
    bool withdraw(std::string_view, const CommandTag&) override { return false; }
    [[nodiscard]] const std::vector<GroupId>& sets() const override { return sets_; }
    void acknowledge(std::string_view, const AckRange&, bool) override {}
    bool submit_unlogged(std::string_view, const Publish&) override { return true; }
    [[nodiscard]] bool has_room(GroupId) const override { return true; }
    [[nodiscard]] bool available(GroupId) const override { return true; }
    [[nodiscard]] bool all_available() const override { return true; }
    [[nodiscard]] Records* records() override { return this; }
    void flush() override {}

    void find(std::string_view key, Take take) override {
        questions_.emplace_back(std::string(key), std::move(take));
    }
    // Only the search for one device, which was last seen at 7 s.
    void read(GroupId /*set*/, const RecordQuery& query, Take take) override {
        shadow::SearchSlice slice;
        const auto first =
            held.lower_bound(shadow::search_of(query.key).value_or(shadow::Search()).prefix);
        if (first != held.end()) {
            slice.devices.push_back({first->second, true, {}, 7});
        }
        RecordsFound found;
        encode(slice, found.records.emplace_back().value);
        take(&found);
    }
    void watch(Changed) override {}

    // Until nobody wants anything any more.
    void work(SetClient& client) {
        while (!questions_.empty() || !commands_.empty()) {
            if (!questions_.empty()) {
                auto [key, take] = std::move(questions_.front());
                questions_.pop_front();
                const auto& seen = outdated ? *outdated : held;
                const auto record = seen.find(key);
                RecordsFound found;
                if (record != seen.end()) {
                    found.records.push_back(record->second);
                }
                take(&found);
                continue;
            }
            const auto [command, tag] = std::move(commands_.front());
            commands_.pop_front();
            std::string detail;
            const ResultCode code = perform(command, detail);
            if (loses_answers) {
                client.on_result_lost(tag, true);
            } else {
                client.on_result(tag, code, detail);
            }
        }
    }

    std::map<std::string, Record> held;
    // What a leader reads that was deposed and does not know it yet.
    std::optional<std::map<std::string, Record>> outdated;
    bool loses_answers = false;

private:
    ResultCode perform(const std::string& command, std::string& detail) {
        ByteReader in(command);
        CommandHeader header;
        EXPECT_TRUE(decode_header(in, header));
        if (RecordDelete erase; header.kind == CommandKind::kRecordDelete && decode(in, erase)) {
            return held.erase(std::string(erase.key)) == 1 ? ResultCode::kOk : ResultCode::kNotFound;
        }
        RecordPut put;
        EXPECT_TRUE(decode(in, put));
        const std::string key(put.key);
        const auto there = held.find(key);
        const std::uint64_t revision = there == held.end() ? kNoRecord : there->second.revision;
        if (there == held.end() || there->second.value != put.value) {
            if (put.expected != kAnyRevision && put.expected != revision) {
                return ResultCode::kConflict;
            }
            held[key] = {key, ++revision_, std::string(put.value)};
        }
        ByteWriter(detail).varint(held[key].revision);
        return ResultCode::kOk;
    }

    std::vector<GroupId> sets_{GroupId(1)};
    std::deque<std::pair<std::string, Take>> questions_;
    std::deque<std::pair<std::string, CommandTag>> commands_;
    std::uint64_t revision_ = 0;
};

class DevicesTest : public testing::Test {
protected:
    DevicesTest() {
        records_.attach(&sets_, &keys_);
        control::Documents documents;
        documents[{"product", "pump"}] = {"product", "pump", 1,
                                          R"({"name": "pump", "auth": ["hmac"]})", ""};
        documents[{"product", "gate"}] = {"product", "gate", 2,
                                          R"({"name": "gate", "auth": ["password"]})", ""};
        documents[{"product", "both"}] = {"product", "both", 3,
                                          R"({"name": "both", "auth": ["password", "hmac"]})", ""};
        EXPECT_TRUE(
            directory_.update(std::make_shared<const control::Documents>(documents)).empty());
    }

    // The answer, with its status.
    Json ask(const std::string& method, const std::string& path, const std::string& query,
             const std::string& body) {
        io::HttpRequest request;
        request.method = method;
        request.path = "/v1/devices/" + path;
        request.query = query;
        request.body = body;
        Json answer;
        io::HttpResponder responder(std::make_shared<io::HttpExchange>());
        responder.filter([&answer](const io::HttpResponse& response, const io::HttpResponder&) {
            answer = Json::parse(response.body);
            answer["status"] = response.status;
        });
        routes_.handle({loop_, request, std::move(responder)});
        set_.work(sets_);
        return answer;
    }
    auth::Device device(const std::string& key) {
        return auth::decode_device(key, set_.held[key].value).value_or(auth::Device());
    }

    TestSet set_;
    SetClient sets_{set_, [] { return MonoMs{1}; }};
    keyring::Keyring keys_;
    RecordClient records_;
    registry::Directory directory_;
    bool offload_is_full_ = false;
    int offloaded_ = 0;
    io::Loop loop_;
    Routes routes_;
    DevicesApi devices_{directory_, records_,
                        [this](bool, io::Task work, io::Task done) {
                            if (!offload_is_full_) {
                                ++offloaded_;
                                work();
                                done();
                            }
                            return !offload_is_full_;
                        },
                        routes_};
};

bool has_password(const auth::Device& device, const Json& password) {
    const auto hash = auth::parse_password_hash(device.passwords.at(0).value);
    return hash && auth::verify_password(*hash, password.get<std::string>());
}

TEST_F(DevicesTest, AClearPasswordIsHashedElsewhereAndCanBeRepeated) {
    const auto line = [](const char* password) {
        return Json{{"product", "gate"}, {"name", "g"}, {"password", password}}.dump();
    };
    EXPECT_EQ(ask("POST", "import", "cost=light", line("a horse"))["done"], 1);
    EXPECT_EQ(offloaded_, 1);
    EXPECT_TRUE(has_password(device("gate/g"), "a horse"));
    const std::string first = set_.held["gate/g"].value;
    EXPECT_EQ(first.find("a horse"), std::string::npos);
    for (const char* query : {"cost=light", "cost=none", "cost=light&mode=replace"}) {
        EXPECT_EQ(ask("POST", "import", query, line("a horse"))["done"], 1) << query;
        EXPECT_EQ(set_.held["gate/g"].value, first) << query;
    }
    EXPECT_EQ(ask("POST", "import", "cost=light", line("b horse"))["failures"][0]["error"],
              "is there already, with other content");
    EXPECT_EQ(ask("PUT", "gate/g", "cost=none", line("b horse"))["status"], 200);
    EXPECT_TRUE(has_password(device("gate/g"), "b horse"));
    EXPECT_EQ(ask("PUT", "gate/g", "cost=cheap", line("c horse"))["status"], 400);
    EXPECT_EQ(ask("PUT", "gate/g", "", line(""))["status"], 400);
    EXPECT_EQ(ask("PUT", "gate/g", "", line(device("gate/g").passwords[0].value.c_str()))["status"],
              400);
    offload_is_full_ = true;
    EXPECT_EQ(ask("POST", "import", "mode=replace", line("c horse"))["again"], 1);
    EXPECT_EQ(ask("POST", "gate/g/rotate", "", R"({"clear_password": "c horse"})")["status"], 503);
    EXPECT_TRUE(has_password(device("gate/g"), "b horse"));
}

TEST_F(DevicesTest, AGeneratedPasswordIsToldOnce) {
    const Json made = ask("PUT", "both/b", "generate=password", "{}");
    EXPECT_TRUE(has_password(device("both/b"), made["password"]));
    EXPECT_FALSE(ask("PUT", "both/b", "generate=password", "{}").contains("password"));
    const Json rotated = ask("POST", "both/b/rotate", "", R"({"generate": "password"})");
    EXPECT_TRUE(has_password(device("both/b"), rotated["password"]));
    EXPECT_NE(rotated["password"], made["password"]);
    const std::string line = R"({"product": "gate", "name": "g"})";
    const Json told = ask("POST", "import", "generate=password&mode=replace", line)["secrets"];
    EXPECT_TRUE(has_password(device("gate/g"), told.at(0).at("password")));
    EXPECT_EQ(ask("POST", "import", "generate=password&mode=replace", line)["kept"], 1);
    // A bare `generate` makes a secret, whatever the product takes.
    const Json bare = ask("POST", "import", "generate", R"({"product": "gate", "name": "h"})");
    EXPECT_TRUE(bare.at("secrets").at(0).contains("secret"));
    EXPECT_EQ(offloaded_, 0);
}

TEST_F(DevicesTest, LastSeenIsShownAndIgnoredInAPut) {
    ASSERT_EQ(ask("PUT", "pump/p1", "", "{}")["status"], 200);
    EXPECT_EQ(ask("GET", "pump/p", "", "")["status"], 404) << "another key begins with it";
    EXPECT_EQ(ask("GET", "pump/p1", "presence=yes", "")["status"], 400);
    Json shown = ask("GET", "pump/p1", "presence=true", "");
    EXPECT_EQ(shown.at("last_seen_ms"), 7'000);
    EXPECT_EQ(shown.at("online"), false);
    shown.erase("status");
    EXPECT_EQ(ask("PUT", "pump/p1", "", shown.dump())["revision"], shown.at("revision"));
}

TEST_F(DevicesTest, WhatWasReadIsNotPutOverWhatOthersDid) {
    ASSERT_EQ(ask("PUT", "pump/p", "", "{}")["status"], 200);
    Json shown = ask("GET", "pump/p", "", "");
    EXPECT_EQ(ask("POST", "pump/p/disable", "", "")["status"], 200);
    shown.erase("status");
    shown["client_id"] = "p7";
    EXPECT_EQ(ask("PUT", "pump/p", "", shown.dump())["status"], 409);
    EXPECT_EQ(ask("POST", "import", "mode=replace", shown.dump())["failed"], 1);
    EXPECT_FALSE(device("pump/p").enabled);
    shown.erase("revision");
    EXPECT_EQ(ask("PUT", "pump/p", "", shown.dump())["status"], 200);
    EXPECT_TRUE(device("pump/p").enabled);
}

TEST_F(DevicesTest, ClientIdsAreReservedFromTheirLevelOnAndEarlierTwinsStayEditable) {
    const std::string body = R"({"client_id": "x"})";
    directory_.set_level(kLevelOfProvenNames - 1);
    ASSERT_EQ(ask("PUT", "pump/a", "", body)["status"], 200);
    ASSERT_EQ(ask("PUT", "pump/b", "", body)["status"], 200);
    EXPECT_EQ(set_.held.size(), 2U) << "an older node would list a reservation as a device";
    directory_.set_level(kLevelOfProvenNames);
    EXPECT_EQ(ask("PUT", "pump/a", "", "{}")["status"], 200);
    EXPECT_EQ(ask("PUT", "pump/c", "", body)["status"], 409);
    EXPECT_EQ(ask("PUT", "pump/b", "", R"({"enabled": false})")["status"], 200);
    EXPECT_EQ(ask("DELETE", "pump/b", "", "")["status"], 200);
    EXPECT_EQ(ask("PUT", "pump/c", "", body)["status"], 409);
    EXPECT_EQ(ask("DELETE", "pump/a", "", "")["status"], 200);
    EXPECT_TRUE(set_.held.empty());
}

TEST_F(DevicesTest, AReservationWithoutItsDeviceIsTakenOverWhenItIsOld) {
    const std::string body = R"({"client_id": "x"})";
    set_.loses_answers = true;
    ASSERT_EQ(ask("PUT", "pump/a", "", body)["status"], 503);
    set_.loses_answers = false;
    ASSERT_EQ(set_.held.size(), 1U);
    EXPECT_EQ(ask("PUT", "pump/b", "", body)["status"], 409);
    std::string& reservation = set_.held.begin()->second.value;
    reservation.clear();
    ByteWriter writer(reservation);
    writer.string("pump/a");
    writer.varint(1);  // when it was made
    EXPECT_EQ(ask("PUT", "pump/b", "", body)["status"], 200);
    EXPECT_EQ(ask("PUT", "pump/a", "", body)["status"], 409);
}

TEST_F(DevicesTest, ASecretThatWasTakenBackStaysAway) {
    ask("PUT", "pump/p", "", R"({"secrets": ["the-secret-that-leaked"]})");
    set_.outdated = set_.held;
    const Json changed = ask("PUT", "pump/p", "", R"({"secrets": ["the-secret-after-it"]})");
    const std::string revision = "revision=" + changed["revision"].dump();
    const std::string body = R"({"client_id": "p7"})";
    EXPECT_EQ(ask("PUT", "pump/p", revision, body)["status"], 409);
    EXPECT_EQ(ask("PUT", "pump/p", "", body)["status"], 503) << "others were faster each time";
    set_.outdated.reset();
    EXPECT_EQ(ask("PUT", "pump/p", revision, body)["status"], 200);
    const std::vector<auth::Credential> secrets{{"the-secret-after-it", 0}};
    EXPECT_EQ(device("pump/p").secrets, secrets);
    EXPECT_EQ(device("pump/p").client_id, "p7");
}

TEST_F(DevicesTest, ASecretThatWasMadeIsToldOrSaidToBeThere) {
    for (const std::string mode : {"create", "replace"}) {
        const std::string query = "generate&mode=" + mode;
        const std::string line = R"({"product": "pump", "name": ")" + mode + R"("})";
        set_.loses_answers = true;
        const Json lost = ask("POST", "import", query, line);
        EXPECT_EQ(lost["again"], 1);
        ASSERT_EQ(lost["secrets"].size(), 1U) << "the device may have it";
        EXPECT_EQ(lost["secrets"][0].value("secret", ""),
                  device("pump/" + mode).secrets.at(0).value);
        set_.loses_answers = false;
        const Json again = ask("POST", "import", query, line);
        EXPECT_TRUE(again["secrets"].empty());
        EXPECT_EQ(again["kept"], mode == "replace" ? 1 : 0);
        EXPECT_EQ(again["failed"], mode == "replace" ? 0 : 1);
    }
}

TEST_F(DevicesTest, APasswordIsRotatedByItsHash) {
    const auto hash = [](char digest) {
        return "$scrypt$ln=14,r=8,p=1$AAAAAAAAAAAAAAAAAAAAAA$" + std::string(42, digest) + "A";
    };
    const auto values = [this] {
        std::vector<std::string> all;
        for (const auth::Credential& one : device("gate/g").passwords) {
            all.push_back(one.value);
        }
        return all;
    };
    using Values = std::vector<std::string>;
    ASSERT_EQ(ask("PUT", "gate/g", "", Json{{"passwords", {hash('B')}}}.dump())["status"], 200);
    // A secret would be told, and refused at the door.
    const Json refused = ask("POST", "gate/g/rotate", "", "{}");
    EXPECT_EQ(refused["status"], 409);
    EXPECT_NE(refused["error"].get<std::string>().find("password"), std::string::npos);
    EXPECT_EQ(values(), Values{hash('B')});
    const Json rotated = ask("POST", "gate/g/rotate", "", Json{{"password", hash('C')}}.dump());
    EXPECT_EQ(rotated["status"], 200);
    EXPECT_FALSE(rotated.contains("secret"));
    EXPECT_EQ(values(), (Values{hash('C'), hash('B')}));
    EXPECT_NE(device("gate/g").passwords[1].until_s, 0U);
    EXPECT_EQ(ask("POST", "gate/g/rotate", "",
                  Json{{"password", hash('D')}, {"grace_s", 0}}.dump())["status"],
              200);
    EXPECT_EQ(values(), Values{hash('D')});
    EXPECT_TRUE(device("gate/g").secrets.empty());
    EXPECT_EQ(ask("POST", "gate/g/rotate", "", R"({"password": "right horse"})")["status"], 400);
    EXPECT_FALSE(rotated.contains("warning"));
    ask("PUT", "pump/p", "", "{}");
    EXPECT_TRUE(
        ask("POST", "pump/p/rotate", "", Json{{"password", hash('D')}}.dump()).contains("warning"));
}

TEST_F(DevicesTest, ADeviceWithAPasswordGetsASecretIfItsProductTakesOne) {
    const std::string hash = "$scrypt$ln=14,r=8,p=1$AAAAAAAAAAAAAAAAAAAAAA$" + std::string(43, 'A');
    ASSERT_EQ(ask("PUT", "both/b", "", Json{{"passwords", {hash}}}.dump())["status"], 200);
    const Json rotated = ask("POST", "both/b/rotate", "", "{}");
    ASSERT_EQ(rotated["status"], 200);
    EXPECT_EQ(device("both/b").secrets.at(0).value, rotated.value("secret", ""));
    const std::vector<auth::Credential> unchanged{{hash, 0}};
    EXPECT_EQ(device("both/b").passwords, unchanged);
    EXPECT_TRUE(rotated.contains("warning"));
}

}  // namespace
}  // namespace causeway::api
