// The signed URLs of files, and the placeholders by which documents get them.
#include "core/shadow/file_url.h"

#include <string>

#include <gtest/gtest.h>

#include "core/shadow/document.h"

namespace causeway::shadow::file_url_test {
namespace {

TEST(FileUrl, NamesItsPartsAndNoCharacterCanChange) {
    const JobFile file{77, "fw.bin", "its key", "https://hub:8883"};
    const std::string url = make_file_url(file, "p/.. ?é", "c1", 300);
    ASSERT_TRUE(url.starts_with("https://hub:8883/files/") && url.ends_with("/77")) << url;
    const FileUrl read = parse_file_url(url).value_or(FileUrl());
    EXPECT_EQ(read.device, "p/.. ?é");
    EXPECT_EQ(read.command, "c1");
    EXPECT_EQ(read.ends_s, 300U);
    EXPECT_EQ(read.file, 77U);
    EXPECT_TRUE(read.is_signed_by("its key"));
    EXPECT_FALSE(read.is_signed_by("another key"));
    EXPECT_FALSE(read.is_signed_by(""));
    for (std::size_t at = file.base_url.size() + kFileUrlPath.size(); at < url.size(); ++at) {
        std::string changed = url;
        changed[at] = changed[at] == '1' ? '2' : '1';
        EXPECT_FALSE(parse_file_url(changed).value_or(FileUrl()).is_signed_by(file.key)) << changed;
    }
    EXPECT_FALSE(parse_file_url("/files/77").has_value());
}

TEST(Document, IsFilledOnceAndStaysJson) {
    const auto filled = [](const char* json) {
        return filled_document(json, R"(p/"${url}\)", "U");
    };
    EXPECT_EQ(filled(R"({"${device}":"${url}"})"), R"({"\"${url}\\":"U"})");
    EXPECT_EQ(filled(R"("${aws:iot:s3-presigned-url:https://s3.example/b/k}")"), R"("U")");
    EXPECT_EQ(filled(R"("${aws:iot:s3-presigned-url-v2:https://s3.example/b/k}")"), R"("U")");
    EXPECT_EQ(filled(R"("$${url} ${HOME} ${${url}")"), R"("${url} ${HOME} ${U")");
    const char* across_strings = R"({"a":"${aws:iot:s3-presigned-url:","b":1})";
    EXPECT_EQ(filled(across_strings), across_strings);
    EXPECT_EQ(filled_document(R"("${url}")", "p/d", ""), R"("${url}")");

    const Placeholders counts = count_placeholders(R"("${url} $${url} ${device} ${other}")");
    EXPECT_EQ(counts.all, 3U);
    EXPECT_EQ(counts.urls, 1U);
}

}  // namespace
}  // namespace causeway::shadow::file_url_test
