#include "rules/destination/web/s3_protocol.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <tuple>
#include <utility>

namespace causeway::rules {
namespace {

using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

constexpr std::uint64_t kJanuaryMs = 1'767'605'402'999;  // 2026-01-05 09:30:02.999 UTC

Record in_folder(std::string_view folder, std::string_view body = "{}") {
    return {"id", kJanuaryMs, {}, body, {{":folder", folder}}, {}};
}

SinkSettings bucket_at(const char* url, const char* addressing, const char* token) {
    SinkSettings settings;
    settings.values = {{"url", url},
                       {"addressing", addressing},
                       {"bucket", "plant"},
                       {"region", "eu-west-1"},
                       {"access_key", "AKID"},
                       {"secret_key", "secret"},
                       {"session_token", token}};
    return settings;
}

DeliveryOutcome s3_answer(std::uint32_t status, std::string body) {
    curl::Reply reply;
    reply.status = status;
    reply.body = std::move(body);
    return s3_outcome(reply);
}

TEST(S3Protocol, ARecordIsOneLine) {
    std::string lines = "before\n";
    append_object_line(in_folder("", "[1,\r\n\"a\\n\"]"), lines);
    EXPECT_EQ(lines,
              "before\n{\"delivery_id\":\"id\",\"time\":1767605402999,"
              "\"body\":[1,  \"a\\n\"]}\n");
}

TEST(S3Protocol, AKeyHasTheDateAndDependsOnTheContent) {
    EXPECT_EQ(object_key("${folder}/${year}-${month}-${day}/${hour}.${minute}.${second}/${unique}",
                         in_folder("a/b"), "abc"),
              "a/b/2026-01-05/09.30.02/id-ba7816bf8f01cfea");
    EXPECT_NE(object_key("${unique}", in_folder(""), "a"),
              object_key("${unique}", in_folder(""), "ab"));
}

TEST(S3Protocol, AFolderStaysText) {
    for (const auto& [folder, key] : {std::pair("", "x"),
                                      {"//a//", "a/x"},
                                      {"../a/./b.c", "%2E./a/%2E/b.c/x"},
                                      {"..\\a\n\x7F%2F", "%2E.%5Ca%0A%7F%252F/x"},
                                      {"${year} ä?&", "${year} ä?&/x"}}) {
        EXPECT_EQ(object_key("${folder}/x", in_folder(folder), ""), key);
    }
}

// The signatures are those that botocore makes for these requests.
TEST(S3Protocol, RequestsAreSignedAsAmazonsClientDoes) {
    const curl::Call put =
        signed_call(bucket_at("https://s3.eu-west-1.amazonaws.com", "virtual", "to/ken+"),
                    {"PUT", "a b/ä+?%.gz", {}, "lines"}, kJanuaryMs);
    EXPECT_EQ(put.url, "https://plant.s3.eu-west-1.amazonaws.com/a%20b/%C3%A4%2B%3F%25.gz");
    EXPECT_EQ(put.headers.back().second,
              "AWS4-HMAC-SHA256 Credential=AKID/20260105/eu-west-1/s3/aws4_request, SignedHeaders="
              "content-md5;content-type;host;x-amz-content-sha256;x-amz-date;x-amz-security-token, "
              "Signature=03224de97c31140a567f35dc23a5f6f0b13da438ff6121c285274605a2b50089");
    const curl::Call list = signed_call(bucket_at("http://localhost:9000/base/", "path", ""),
                                        {"GET", {}, "list-type=2&max-keys=0", {}}, kJanuaryMs);
    EXPECT_EQ(list.url, "http://localhost:9000/base/plant?list-type=2&max-keys=0");
    EXPECT_THAT(list.headers.back().second,
                EndsWith("=97a035789b78573a631aba3441513a9384c4eaa52d49c995fa1c93af99038289"));
}

TEST(S3Protocol, ErrorsHaveACauseAndARemedy) {
    for (const auto& [code, more, group, remedy] :
         {std::tuple("AuthorizationHeaderMalformed", "<Region>eu-north-1</Region>", "bucket",
                     "those of the bucket; the server names eu-north-1"),
          {"RequestTimeTooSkewed", "<ServerTime>noon</ServerTime>", "login", "clock"},
          {"NoSuchBucket", "", "bucket", "create it"},
          {"InvalidAccessKeyId", "", "login", "\"access_key\""},
          {"ExpiredToken", "", "login", "renew"},
          {"InvalidArgument", "", "http 400", "\"url\""}}) {
        const auto outcome = s3_answer(
            400, std::string("<Error><Code>") + code + "</Code><Message>No.</Message>" + more);
        EXPECT_EQ(outcome.kind, OutcomeKind::kRetry);
        EXPECT_EQ(outcome.reason, std::string(group) + ": " + code + ": No.");
        EXPECT_THAT(outcome.detail, HasSubstr(remedy));
    }
    EXPECT_EQ(s3_answer(400, "<Code>KeyTooLongError</Code>").kind, OutcomeKind::kPermanent);
}

TEST(S3Protocol, OnlyAnEmptySuccessCountsAsStored) {
    EXPECT_EQ(s3_answer(200, "").kind, OutcomeKind::kDelivered);
    for (const auto& [status, body] :
         {std::pair(200U, "<html>"), {400U, ""}, {404U, "<Code>"}, {503U, "<Code></Code>"}}) {
        EXPECT_EQ(s3_answer(status, body).kind, OutcomeKind::kRetry);
        EXPECT_THAT(s3_answer(status, body).reason, StartsWith("http " + std::to_string(status)));
    }
}

}  // namespace
}  // namespace causeway::rules
