#include "core/streaming/batch.h"

#include <gtest/gtest.h>

#include <array>

#include <absl/strings/escaping.h>

#include "core/streaming/compression.h"

namespace causeway::streaming::batch_test {

constexpr std::array kCompressions{Compression::kGzip, Compression::kSnappy, Compression::kLz4,
                                   Compression::kZstd};

std::string big_endian(std::size_t number) {
    return {static_cast<char>(number >> 24), static_cast<char>(number >> 16),
            static_cast<char>(number >> 8), static_cast<char>(number)};
}

// With the right length and CRC again.
std::string resealed(std::string batch) {
    batch.replace(8, 4, big_endian(batch.size() - 12));
    batch.replace(17, 4, big_endian(crc32c(batch.substr(21))));
    return batch;
}

std::string with_byte(std::string batch, std::size_t at, int byte) {
    batch[at] = static_cast<char>(byte);
    return resealed(std::move(batch));
}

std::string packed(Compression how, const std::string& batch) {
    return with_byte(
        batch.substr(0, kBatchHeadBytes) + compressed(how, batch.substr(kBatchHeadBytes)), 22,
        static_cast<int>(how));
}

std::string three_records() {
    const std::array<Header, 2> headers{{{"h", "1"}, {"none", std::nullopt}}};
    BatchBuilder builder;
    builder.add({0, 1000, "a", "one", headers});
    builder.add({0, 3000, std::nullopt, "", {}});
    builder.add({0, 500, "c", std::nullopt, {}});
    return builder.finish({7, 2, 40});
}

std::string shown(std::string_view batches) {
    std::string text;
    EXPECT_TRUE(read_records(batches, [&](const BatchRecord& record) {
        text += std::to_string(record.offset) + "@" + std::to_string(record.timestamp) + " ";
        text.append(record.key.value_or("null")).append("=").append(record.value.value_or("null"));
        for (const Header& header : record.headers) {
            text.append(" ").append(header.name).append(":").append(header.value.value_or("null"));
        }
        text += ";";
        return true;
    }));
    return text;
}

template <typename T>
std::optional<BatchError> error_in(const tl::expected<T, BatchError>& result) {
    return result ? std::nullopt : std::optional(result.error());
}
std::optional<BatchError> error_of(std::string_view batch) {
    return error_in(check_batch(batch, false));
}

TEST(Batch, HasTheBytesThatKafkasJavaClientMakes) {
    EXPECT_EQ(crc32c("123456789"), 0xE3069283U);
    EXPECT_EQ(absl::BytesToHexString(three_records()),
              "000000000000000000000057ffffffff026f40aef400000000000200000000000003e80000000000000b"
              "b8000000000000000700020000002800000003280000000261066f6e650402680231086e6f6e65010e00"
              "a01f020100001000e7070402630100");
}

TEST(Batch, ReadsWhatJavaHasCompressed) {
    const std::string gzip =
        "00000000000000000000006affffffff02322bad3f00010000000200000000000003e80000000000000bb80000"
        "000000000007000200000028000000031f8b08000000000000ffd3606060604a64cbcf4b6561ca6032e4c803b2"
        "18f91816c83331323008303c6767614a666400000b1234d326000000";
    const std::string snappy =
        "00000000000000000000006dffffffff029786382000020000000200000000000003e80000000000000bb80000"
        "0000000000070002000000280000000382534e4150505900000000010000000100000028269428000000026106"
        "6f6e650402680231086e6f6e65010e00a01f020100001000e7070402630100";
    const std::string lz4 =
        "000000000000000000000066ffffffff02aa9241d700030000000200000000000003e80000000000000bb80000"
        "0000000000070002000000280000000304224d1860408226000080280000000261066f6e650402680231086e6f"
        "6e65010e00a01f020100001000e707040263010000000000";
    const std::string zstd_with_huge_window =
        "000000000000000000000063ffffffff025e414f4a00040000000200000000000003e80000000000000bb80000"
        "0000000000070002000000280000000328b52ffd0088300100280000000261066f6e650402680231086e6f6e65"
        "010e00a01f020100001000e7070402630100010000";
    for (const std::string& hex : {gzip, snappy, lz4, zstd_with_huge_window}) {
        const std::string batch = absl::HexStringToBytes(hex);
        EXPECT_EQ(error_of(batch), std::nullopt) << hex;
        EXPECT_EQ(shown(batch), "0@1000 a=one h:1 none:null;1@3000 null=;2@500 c=null;");
    }
}

TEST(Batch, NamesWhatIsWrong) {
    const std::string good = three_records();
    EXPECT_EQ(error_of(good.substr(0, good.size() - 1) + "x"), BatchError::kCorrupt);
    EXPECT_EQ(error_of(good + good), BatchError::kInvalid);
    EXPECT_EQ(error_of(resealed(good + "x")), BatchError::kInvalid);
    EXPECT_EQ(error_of(with_byte(good, 16, 1)), BatchError::kOldFormat);
    EXPECT_EQ(error_of(with_byte(good, 22, 5)), BatchError::kUnknownCompression);
    EXPECT_EQ(error_of(with_byte(good, 22, 0x10)), BatchError::kTransactional);
    EXPECT_EQ(error_of(with_byte(good, 26, 9)), BatchError::kInvalid);  // the last delta
    EXPECT_EQ(error_of(with_byte(with_byte(good, 26, 3), 60, 4)), BatchError::kInvalid);  // count
    EXPECT_EQ(error_of(with_byte(good, 64, 2)), BatchError::kInvalid);  // a record's delta
    EXPECT_EQ(error_in(check_batch(good, true)), BatchError::kKeyMissing);
}

TEST(Batch, AWrongHighestTimestampIsMended) {
    const std::string good = three_records();
    EXPECT_EQ(check_batch(good, false).value().mended, "");
    EXPECT_EQ(check_batch(with_byte(good, 35, 0xFF), false).value().mended, good);
}

void damage_each_byte(const std::string& good) {
    for (std::size_t at = kBatchHeadBytes; at < good.size(); ++at) {
        EXPECT_TRUE(error_of(resealed(good.substr(0, at)))) << at;
        for (const int byte : {0x00, 0x01, 0x7F, 0x80, 0xFF}) {
            if (const std::string bad = with_byte(good, at, byte); !error_of(bad)) {
                EXPECT_NE(shown(bad), "");
            }
        }
    }
}

TEST(Batch, DamageUnderARightCrcIsRefusedOrReadable) {
    damage_each_byte(three_records());
    for (const Compression how : kCompressions) {
        damage_each_byte(packed(how, three_records()));
    }
}

TEST(Batch, InflatesUpToTheBoundAndNoFurther) {
    const std::string most(kInflatedBytesMax, 'x');
    for (const Compression how : kCompressions) {
        const std::string bytes = compressed(how, most);
        EXPECT_TRUE(inflated(how, bytes, most.size()) == most);
        EXPECT_EQ(error_in(inflated(how, bytes, most.size() - 1)), BatchError::kTooLarge);
        EXPECT_EQ(error_in(inflated(how, bytes, 1000)), BatchError::kTooLarge);
    }
}

TEST(Batch, ManySmallPartsDoNotPassTheBound) {
    const std::string part(kInflatedBytesMax / 2, 'x');
    const std::string frame = compressed(Compression::kZstd, part);
    std::string ten_gigabytes;
    for (int i = 0; i < 1280; ++i) {
        ten_gigabytes += frame;
    }
    EXPECT_EQ(error_in(inflated(Compression::kZstd, ten_gigabytes, kInflatedBytesMax)),
              BatchError::kTooLarge);
    std::string block = compressed(Compression::kSnappy, part);
    block.insert(0, big_endian(block.size()));
    const std::string two =
        absl::HexStringToBytes("82534e41505059000000000100000001") + block + block;
    EXPECT_TRUE(inflated(Compression::kSnappy, two, kInflatedBytesMax) == part + part);
    EXPECT_EQ(error_in(inflated(Compression::kSnappy, two + block, kInflatedBytesMax)),
              BatchError::kTooLarge);
}

void expect_filtered(Compression how) {
    std::string batch = packed(how, three_records());
    place_batch(100, batch);
    EXPECT_EQ(filter_batch(batch, [](const BatchRecord&) { return true; }).value(), batch);
    const std::string middle =
        filter_batch(batch, [](const BatchRecord& record) { return !record.key; }).value();
    EXPECT_EQ(middle, resealed(middle));
    EXPECT_EQ(head_of(middle).value().last(), 102U);
    EXPECT_EQ(head_of(middle).value().compression, how);
    std::string all = filter_batch(batch, [](const BatchRecord&) { return false; }).value();
    append_empty_batch(7, all);
    EXPECT_EQ(shown(all + middle), "101@3000 null=;");
}

TEST(Batch, FilteringKeepsOffsetsAndCompression) {
    expect_filtered(Compression::kNone);
    for (const Compression how : kCompressions) {
        expect_filtered(how);
    }
}

}  // namespace causeway::streaming::batch_test
