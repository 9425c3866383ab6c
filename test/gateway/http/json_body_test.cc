#include "gateway/http/json_body.h"

#include <gtest/gtest.h>

#include "gateway/http/fast_json.h"

namespace causeway::api {
namespace {

TEST(ParseJson, RefusesWhatIsNestedTooDeeply) {
    const auto nested = [](std::size_t depth) {
        return parse_json(std::string(depth, '[') + "1" + std::string(depth, ']'));
    };
    EXPECT_TRUE(nested(32).is_array());
    EXPECT_TRUE(nested(33).is_discarded());
    EXPECT_TRUE(nested(100'000).is_discarded());
    EXPECT_TRUE(parse_json("[").is_discarded());
}

// So many that a parser which looks at all earlier ones for each does not come to an end.
TEST(ParseJson, TakesManyObjectsInOneArray) {
    std::string text = "[{}";
    for (int i = 1; i < 300'000; ++i) {
        text += ",{}";
    }
    EXPECT_EQ(parse_json(text + "]").size(), 300'000U);
}

TEST(FastJson, EveryByteAtEveryPlaceOfAWordOrPieceIsReadBack) {
    for (int byte = 0; byte < 256; ++byte) {
        for (std::size_t place = 0; place < 150; ++place) {
            std::string text(150, '#');
            text[place] = static_cast<char>(byte);
            std::string out;
            put_text("", text, out);
            ASSERT_EQ(Json::parse(out), byte < 128 ? text : text.replace(place, 1, "\xEF\xBF\xBD"));
        }
    }
    const std::string longest(3'000, '\1');
    std::string out;
    put_text("", longest, out);
    EXPECT_EQ(Json::parse(out), longest);
}

}  // namespace
}  // namespace causeway::api
