// The two encodings. e2e_kafka_compared holds each version of each message against a real broker.
#include <gtest/gtest.h>

#include "test/core/kafka/frames.h"

namespace causeway::kafka {
namespace {

template <std::size_t Size>
std::string raw(const char (&bytes)[Size]) {
    return {bytes, Size - 1};
}

template <typename Message>
std::optional<Message> decoded(const std::string& bytes, Encoding encoding) {
    Message message;
    Reader reader(bytes, encoding);
    reader(message);
    return reader.ok() ? std::optional(message) : std::nullopt;
}

TEST(KafkaCodec, AVersionHasOnlyItsOwnFields) {
    const HeartbeatRequest request{"g", -2, "me", "i"};
    EXPECT_EQ(frame_of({2}, request), raw("\0\0\0\13\0\1g\377\377\377\376\0\2me"));
    EXPECT_EQ(body_of({3}, request), raw("\0\1g\377\377\377\376\0\2me\0\1i"));
    const auto older = decoded<HeartbeatRequest>(body_of({2}, request), {2}).value();
    EXPECT_EQ(older.generation, -2);
    EXPECT_FALSE(older.instance_id);
}

TEST(KafkaCodec, TheFlexibleEncodingHasVarintsAndTags) {
    const Encoding flexible = encoding_of(ApiVersionsRequest::kApi, 3);
    EXPECT_EQ(body_of(flexible, ApiVersionsResponse{{}, {FetchRequest::kApi}}),
              raw("\0\0\2\0\1\0\4\0\13\0\0\0\0\0\0"));
    const std::string name(127, 'n');
    EXPECT_EQ(body_of(flexible, ApiVersionsRequest{name, ""}), "\200\1" + name + raw("\1\0"));
    EXPECT_EQ(
        decoded<ApiVersionsRequest>("\200\1" + name + "\1\1\7\2xy", flexible).value().software_name,
        name);
    EXPECT_FALSE(decoded<ApiVersionsRequest>("\1\1\1\7\3xy", flexible));
    EXPECT_FALSE(decoded<ApiVersionsRequest>("\1\1\377\377\377\377\17", flexible));
    EXPECT_FALSE(decoded<ApiVersionsRequest>(raw("\201\200\200\200\20\1\0"), flexible));
}

TEST(KafkaCodec, NullIsNotEmpty) {
    EXPECT_FALSE(decoded<MetadataRequest>("\377\377\377\377", {1}).value().topics);
    EXPECT_TRUE(decoded<MetadataRequest>(raw("\0\0\0\0"), {1}).value().topics);
    EXPECT_FALSE(decoded<DeleteGroupsRequest>("\377\377\377\377", {1}));
    EXPECT_FALSE(decoded<SaslHandshakeRequest>("\377\377", {1}));
}

TEST(KafkaCodec, EveryCutIsNoticed) {
    const std::string whole =
        body_of({5}, JoinGroupRequest{"g", 1, 2, "m", "i", "consumer", {{"range", "xy"}}});
    for (std::size_t size = 0; size <= whole.size(); ++size) {
        EXPECT_EQ(decoded<JoinGroupRequest>(whole.substr(0, size), {5}).has_value(),
                  size == whole.size());
    }
}

TEST(KafkaCodec, AFalseCountTakesNoMemory) {
    for (const std::int32_t count : {60'000, 0x7FFF'FFFF}) {
        const std::string bytes = body_of({}, count) + std::string(60'000, '\377');
        CreateTopicsRequest request;
        Reader reader(bytes, {4});
        reader(request);
        EXPECT_FALSE(reader.ok());
        EXPECT_LE(request.topics.capacity(), 1U);
    }
}

TEST(KafkaCodec, TheItemsOfAllListsCountTogether) {
    OffsetDeleteRequest request;
    request.topics.assign(2, {"t", std::vector<std::int32_t>(kItemsMax / 2 - 1)});
    EXPECT_TRUE(decoded<OffsetDeleteRequest>(body_of({}, request), {}));
    request.topics.back().partitions.push_back(0);
    EXPECT_FALSE(decoded<OffsetDeleteRequest>(body_of({}, request), {}));
}

TEST(KafkaCodec, FetchedRecordsAreNotCopied) {
    const SharedBytes records = SharedBytes::copy(std::string(5'000, 'r'));
    Writer writer({11});
    writer(FetchResponse{{}, {{"t", {{0, {}, 9, 0, records}, {1}}}}});
    const std::vector<SharedBytes> pieces = std::move(writer).finish();
    ASSERT_EQ(pieces.size(), 3U);
    EXPECT_EQ(pieces[1].view().data(), records.view().data());
    const std::string whole = joined(pieces);
    EXPECT_EQ(decoded<std::int32_t>(whole, {}).value(), std::ssize(whole) - 4);
    EXPECT_EQ(
        decoded<FetchResponse>(whole.substr(4), {11}).value().topics.at(0).partitions.at(1).index,
        1);
}

TEST(KafkaCodec, AStringIsCutWhereItsLengthEnds) {
    EXPECT_EQ(body_of({}, std::string(40'000, 's')), "\177\377" + std::string(32'767, 's'));
}

}  // namespace
}  // namespace causeway::kafka
