// The pure parts of signing in and of watching. test/e2e/live_test.py has the rest.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "gateway/access/tokens/sign_in.h"
#include "gateway/admin/live/figures.h"
#include "gateway/admin/live/log_page.h"
#include "gateway/admin/live/stream_text.h"

namespace causeway::live {
namespace {

constexpr std::uint64_t kNowS = 1'800'000'000;

access::SignIn signed_in(std::uint64_t token, std::uint64_t number) {
    return {access::token_text(std::to_string(100'000'000'000 + token), std::string(32, 's')),
            std::to_string(1'000'000'000'000'000 + number), kNowS + 100 + number};
}

TEST(SignIn, OpensOnlyUnchangedInTimeAndWithTheTokensHash) {
    access::SignIn made = signed_in(1, 0);
    const std::string hash = access::hash_of(made.token);
    const std::string sealed = access::seal(made);
    EXPECT_EQ(access::unseal(sealed, hash, kNowS + 99).value().token, made.token);
    EXPECT_FALSE(access::unseal(sealed, hash, kNowS + 100));
    EXPECT_FALSE(access::unseal(sealed, access::hash_of("another"), kNowS));
    EXPECT_FALSE(access::unseal(sealed, "", kNowS));
    for (std::size_t at = 0; at < sealed.size(); ++at) {
        std::string changed = sealed;
        changed[at] = changed[at] == '4' ? '8' : '4';
        EXPECT_FALSE(access::unseal(changed, hash, kNowS)) << changed;
        EXPECT_FALSE(access::unseal(sealed.substr(0, at), hash, kNowS));
    }
    made.issuer = "run";
    made.ticket_ends_s = kNowS + 5;
    std::string ticket = access::seal(made);
    EXPECT_TRUE(access::unseal(ticket, hash, kNowS + 4));
    EXPECT_FALSE(access::unseal(ticket, hash, kNowS + 5));
    EXPECT_FALSE(access::unseal(ticket.erase(ticket.find("run"), 3), hash, kNowS));
}

TEST(SignIn, AnOriginIsSafeInAHeader) {
    EXPECT_TRUE(access::is_origin("https://hub-1.example.com:8080"));
    EXPECT_TRUE(access::is_origin("http://[::1]:1"));
    for (const char* url :
         {"", "hub", "http://", "http://a/", "http://*", "http://a; b", "ftp://a"}) {
        EXPECT_FALSE(access::is_origin(url)) << url;
    }
}

TEST(SignOuts, ReadAndWriteTheStoredForm) {
    const std::string stored =
        "100000000001 1000000000000002 1800000102\n100000000002 * 1800000105\n";
    access::SignOuts outs;
    EXPECT_TRUE(outs.merge(stored, kNowS));
    EXPECT_FALSE(outs.merge(stored, kNowS));
    EXPECT_EQ(outs.text(), stored);
    EXPECT_TRUE(outs.has(signed_in(1, 2)) && outs.has(signed_in(2, 5)));
    EXPECT_FALSE(outs.has(signed_in(1, 1)) || outs.has(signed_in(2, 6)));
    EXPECT_FALSE(outs.merge(stored, kNowS + 100'000));
    EXPECT_EQ(outs.text(), "");
}

TEST(SignOuts, ForgetNoneAtTheirLimits) {
    for (const std::uint64_t tokens : {1U, 100U}) {
        access::SignOuts outs;
        for (std::uint64_t i = 0; i < 2000; ++i) {
            outs.add(signed_in(i % tokens, i));
        }
        EXPECT_LT(outs.text().size(), 64'000U);
        for (std::uint64_t i = 0; i < 2000; ++i) {
            ASSERT_TRUE(outs.has(signed_in(i % tokens, i)));
        }
        EXPECT_FALSE(outs.has(signed_in(0, 2000)) || outs.has(signed_in(tokens, 1)));
    }
}

class LogPages : public testing::Test {
protected:
    // The texts of the next page, joined.
    std::string read(const std::string& query) {
        const Json question =
            log_question(get_of("?" + query + "&after=" + text_under(page_, "next"))).value();
        std::vector<api::NodeSays> said;
        said.reserve(rings_.size());
        for (const auto& [node, ring] : rings_) {
            said.push_back(
                {node, node == silent_ ? "" : compact_json(log_part(question, ring, node, run_))});
        }
        page_ = Json::parse(log_page(question, Answers(said)).body);
        std::string texts;
        for (const Json& line : page_["lines"]) {
            texts += text_under(line, "text");
        }
        return texts;
    }

    std::map<std::string, LogRing> rings_;
    std::string run_ = "first";
    std::string silent_;
    Json page_;
};

TEST_F(LogPages, GiveEachLineOnceWhateverTheClocksSay) {
    rings_["a"].add(1, 1, "x");
    rings_["b"].add(2, 1, "y");
    EXPECT_EQ(read("limit=1"), "y");
    rings_["a"].add(900, 1, "A");
    rings_["a"].add(3, 0, "-");
    rings_["a"].add(3, 3, "B");
    for (const char* text : {"1", "2", "3"}) {
        rings_["b"].add(5, 2, text);
    }
    EXPECT_EQ(read("limit=2&level=info"), "12");
    EXPECT_EQ(read("limit=2&level=info"), "3A");
    silent_ = "a";
    EXPECT_EQ(read("limit=2&level=info"), "");
    EXPECT_EQ(page_["missing_nodes"], Json({"a"}));
    silent_ = "";
    EXPECT_EQ(read("limit=2&level=info"), "B");
    EXPECT_EQ(read(""), "");
}

TEST_F(LogPages, FollowARestartAndCountWhatWasOverwritten) {
    rings_["a"].add(1, 1, "old");
    EXPECT_EQ(read(""), "old");
    rings_.clear();
    run_ = "second";
    rings_["a"].add(1, 1, "new\x1b");
    EXPECT_EQ(read(""), "new?");
    for (std::size_t i = 0; i < LogRing::kLinesMax + 7; ++i) {
        rings_["a"].add(1, 1, std::to_string(i));
    }
    EXPECT_EQ(read("limit=1"), "7");
    EXPECT_EQ(page_["lost"], 7);
}

TEST(Figures, RatesAndLatencyAreOfTheTimeBetween) {
    const Json figures = figures_of(
        Json::parse(R"({"uptime_ms":5000,"sync_us":9000,"counts":{"received":30,"fsyncs":5}})"),
        Json::parse(R"({"uptime_ms":1000,"sync_us":3000,"counts":{"received":20,"fsyncs":1}})"));
    EXPECT_EQ(figures["rates"]["received"], 2.5);
    EXPECT_EQ(figures["fsync"]["mean_ms"], 1.5);
}

TEST(Figures, ChartsAddNodesWhoseClocksAreApart) {
    const std::vector<api::NodeSays> said{
        {"a", R"({"time_ms":30100,"samples":[{"time_ms":20002,"received":1,"fsync_ms":4},
                                            {"time_ms":30001,"received":9}]})"},
        {"b", R"({"time_ms":89900,"samples":[{"time_ms":79999,"received":2,"fsync_ms":3}]})"},
        {"old", "{}"}};
    const Json charts = charts_of(Answers(said), 30'100);
    EXPECT_EQ(charts["time_ms"].dump(), "[20000]");
    EXPECT_EQ(charts["received"].dump(), "[3.0]");
    EXPECT_EQ(charts["fsync_ms"].dump(), "[4]");
    EXPECT_EQ(charts["missing_nodes"].dump(), R"(["old"])");
}

TEST(Watches, AreSharedOnlyAmongEqualRights) {
    const access::Principal ann{"cert:ann", access::Role::kOperator, {}, {}};
    access::Principal bob = ann;
    bob.id = "cert:bob";
    EXPECT_EQ(sharing_key("/v1/rules", ann), sharing_key("/v1/rules", bob));
    EXPECT_NE(sharing_key("/v1/queues/q", ann), sharing_key("/v1/queues/q", bob));
    bob.areas = {access::Area::kBans};
    EXPECT_NE(sharing_key("/v1/rules", ann), sharing_key("/v1/rules", bob));
    EXPECT_NE(sharing_key("/v1/rules", ann), sharing_key("/v1/rules", {}));
}

}  // namespace
}  // namespace causeway::live
