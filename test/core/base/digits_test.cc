#include "core/base/digits.h"

#include <gtest/gtest.h>

namespace causeway {
namespace {

TEST(Base64, AppendsAndDecodesEveryLength) {
    std::string bytes;
    for (int i = 0; i < 40; ++i) {
        std::string text = "<";
        append_base64(bytes, text);
        std::string back = ">";
        EXPECT_TRUE(decode_base64(text.substr(1), back));
        EXPECT_EQ(back, ">" + bytes);
        bytes.push_back(static_cast<char>(i * 37));
    }
}

TEST(Base64, DecodesWhatOtherProgramsWrite) {
    for (const char* text : {"aGk=", "aGk", "aGk==", "aGl=", "aG\r\nk=\n", "aG k= "}) {
        std::string bytes;
        EXPECT_TRUE(decode_base64(text, bytes)) << text;
        EXPECT_EQ(bytes, "hi") << text;
    }
    for (const char* text : {"a", "ab-c", "aG=k"}) {
        std::string bytes;
        EXPECT_FALSE(decode_base64(text, bytes)) << text;
    }
}

}  // namespace
}  // namespace causeway
