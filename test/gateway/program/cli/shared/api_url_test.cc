// The forms in which people write where the API is.
#include "gateway/program/cli/shared/api_url.h"

#include <gtest/gtest.h>

#include <CLI/CLI.hpp>

namespace causeway::root {
namespace {

TEST(ApiUrl, TakesWhatPeopleWrite) {
    for (const auto& [written, meant] : std::initializer_list<std::pair<const char*, const char*>>{
             {"http://127.0.0.1:8080", "http://127.0.0.1:8080"},
             {"http://127.0.0.1:8080/", "http://127.0.0.1:8080"},
             {" https://hub.example//\n", "https://hub.example"},
             {"https://proxy/causeway/", "https://proxy/causeway"},
             {"HTTP://Hub:8080/", "HTTP://Hub:8080"},
             {"localhost:8080", "http://localhost:8080"},
             {"127.1.2.3", "http://127.1.2.3"},
             {"hub/", "//hub"},
             {"localhost.example:8080", "//localhost.example:8080"},
             {"2001:db8::1", "//[2001:db8::1]"},
             {"[::1]:8080", "http://[::1]:8080"},
             {"::1", "http://[::1]"},
             {"http://[fe80::1]:8080/", "http://[fe80::1]:8080"},
         }) {
        const auto url = api_url(written);
        ASSERT_TRUE(url) << written << ": " << url.error().message;
        EXPECT_EQ(*url, meant);
    }
}

TEST(ApiUrl, SaysWhatIsNone) {
    for (const char* wrong : {"", "/", "http://", "ftp://hub", "http://hub:8080?x=1",
                              "http://hub/#a", "http://hub:port", "unix:///run/hub"}) {
        EXPECT_FALSE(api_url(wrong)) << wrong;
    }
}

TEST(ApiUrl, IsWhatTheOptionSets) {
    CLI::App app;
    std::string api = "http://127.0.0.1:8080";
    add_api_option(app, api);
    app.parse("--api hub:8080/");
    EXPECT_EQ(api, "//hub:8080");
    EXPECT_THROW(app.parse("--api ftp://hub"), CLI::ValidationError);
}

}  // namespace
}  // namespace causeway::root
