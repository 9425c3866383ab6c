// A configuration that is spoilt while the hub runs.
#include "gateway/program/serve/files/config_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/gateway/program/folder.h"

namespace causeway::root {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

constexpr char kGood[] = R"({"listeners": [{"bind": "127.0.0.1:0", "anonymous": true}]})";

TEST(ConfigWatch, TellsWhatTheNextStartWouldRefuse) {
    const TestFolder folder;
    const std::string file = folder.write("hub.json", kGood);
    ConfigWatch watch({file, "", ""});
    watch.refresh();
    EXPECT_THAT(watch.standing().fault, IsEmpty());
    folder.write("hub.json", "{");
    watch.refresh();
    EXPECT_THAT(watch.standing().fault, HasSubstr("hub.json:1:2: not JSON"));
    std::filesystem::remove(file);
    watch.refresh();
    EXPECT_THAT(watch.standing().fault, HasSubstr("cannot read"));
    folder.write("hub.json", std::string(kGood) + "\n");
    watch.refresh();
    EXPECT_THAT(watch.standing().fault, IsEmpty());
}

TEST(ConfigWatch, WithoutAFileThereIsNothingToWatch) {
    for (const char* file : {"", "/dev/null"}) {
        ConfigWatch watch({file, "", ""});
        watch.refresh();
        EXPECT_THAT(watch.standing().fault, IsEmpty()) << file;
    }
}

}  // namespace
}  // namespace causeway::root
