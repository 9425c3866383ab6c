// The archives themselves, on a record that has grown over three levels.
#include <gtest/gtest.h>

#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/message/command_parts.h"
#include "test/formats/describer.h"

namespace causeway::formats {
namespace {

using flat::Refuse;

struct Grown {
    std::uint32_t number = 0;
    bool flag = false;
    std::string text = "none";
    std::vector<std::uint64_t> list;
    bool operator==(const Grown&) const = default;
};

void fields(auto& a, flat::Is<Grown> auto& v) {
    a.varint("number", v.number);
    a.boolean("flag", v.flag);
    a.since(1, [&] { a.string("text", v.text); });
    a.since(3, [&] { a.list("list", v.list, 2); });
}

std::string written(const Grown& record, std::uint32_t level) {
    std::string bytes;
    flat::write(record, bytes, level);
    EXPECT_EQ(flat::size_of(record, level), bytes.size());
    return bytes;
}

template <Refuse Refuses = Refuse::kOutOfRange>
std::optional<Grown> taken(std::string_view bytes) {
    Grown record;
    return flat::read<Refuses>(bytes, record) ? std::optional(record) : std::nullopt;
}

TEST(Flat, AFieldIsWrittenFromItsLevelOn) {
    const Grown record{300, true, "x", {5}};
    EXPECT_EQ(written(record, 0), "\xAC\x02\x01");
    EXPECT_EQ(written(record, 1), "\xAC\x02\x01\x01x");
    EXPECT_EQ(written(record, 2), written(record, 1));
    EXPECT_EQ(written(record, 3), "\xAC\x02\x01\x01x\x01\x05");
}

TEST(Flat, AFieldOfALaterLevelKeepsItsDefault) {
    const Grown record{300, true, "x", {5}};
    EXPECT_EQ(taken(written(record, 0)), (Grown{300, true, "none", {}}));
    EXPECT_EQ(taken(written(record, 2)), (Grown{300, true, "x", {}}));
    EXPECT_EQ(taken(written(record, 3)), record);
    EXPECT_FALSE(taken(written(record, 1).substr(0, 4))) << "half a field is not a missing one";
}

TEST(Flat, SizesHoldAtEveryWidthOfAVarint) {
    for (int bit = 0; bit < 64; ++bit) {
        const Grown record{0, false, "", {(1ULL << bit) - 1, 1ULL << bit}};
        EXPECT_EQ(taken(written(record, 3)), record);
    }
}

TEST(Flat, FieldsOfEverySizeKeepTheirOrder) {
    std::string bytes;
    std::string expected;
    for (std::size_t size = 0; size < 300; ++size) {
        flat::Append sink(bytes);
        ByteWriter plain(expected);
        for (char letter = 'a'; letter <= 'z'; ++letter) {
            const std::string text(size, letter);
            sink.raw(text);
            plain.raw(text);
            sink.byte(1);
            plain.u8(1);
            sink.varint(~size);
            plain.varint(~size);
        }
    }
    EXPECT_TRUE(bytes == expected);
}

TEST(Flat, AListIsBounded) {
    EXPECT_FALSE(taken(written({0, false, "", {1, 2, 3}}, 3)));
    ByteReader in("\xFF\xFF\xFF\xFF\x0F\x01");
    std::vector<std::uint64_t> list;
    flat::Reader<Refuse::kNothingMore>(in).list("", list, flat::kAnyCount);
    EXPECT_TRUE(in.failed());
    EXPECT_EQ(list.capacity(), 0U);
}

TEST(Flat, AFormatSaysWhatIsRefused) {
    const std::string_view wide = "\x81\x80\x80\x80\x10\x01";
    EXPECT_TRUE(taken<Refuse::kNothingMore>(wide));
    EXPECT_FALSE(taken<Refuse::kOverflow>(wide));
    EXPECT_TRUE(taken<Refuse::kOverflow>("\x01\x02"));
    EXPECT_FALSE(taken<Refuse::kOutOfRange>("\x01\x02"));
}

TEST(Flat, AFrameInPlaceIsTheFrameOfACopy) {
    const std::string command(70'000, 'x');
    std::string copied = "before";
    std::string in_place = copied;
    append_frame(command, copied);
    EXPECT_EQ(frame_in_place(in_place, [&](std::string& out) { out += command; }),
              command.size() + 4);
    EXPECT_EQ(in_place, copied);
}

TEST(Describer, NamesLevels) {
    Grown record;
    Describer a;
    fields(a, record);
    EXPECT_EQ(a.text(),
              "`v32` number, `bool` flag, [from level 1: `string` text], [from level 3: `list` "
              "list (at most 2) { `varint` }]");
}

template <typename Archive = Describer>
bool unreadable(auto describe) {
    try {
        Archive a;
        describe(a);
        return false;
    } catch (const std::logic_error&) {
        return true;
    }
}

TEST(Describer, RefusesWhatCouldNotBeReadBack) {
    Grown record;
    std::vector<Grown> records;
    const auto add_at = [](Describer& a, std::uint32_t level) {
        a.since(level, [&] { a.boolean("new", true); });
    };
    EXPECT_FALSE(unreadable([&](auto& a) {
        fields(a, record);
        add_at(a, 4);
    }));
    EXPECT_TRUE(unreadable([&](auto& a) {
        fields(a, record);
        add_at(a, 2);
    }));
    EXPECT_TRUE(unreadable([&](auto& a) {
        fields(a, record);
        a.boolean("always", true);
    }));
    EXPECT_TRUE(unreadable([&](auto& a) {
        a.trailing("set", true, [&] { a.boolean("old", true); });
        add_at(a, 4);
    }));
    EXPECT_TRUE(unreadable([&](auto& a) { a.list("records", records, 2); }));
    EXPECT_TRUE(unreadable<TaggedDescriber>([](auto& a) {
        a.field(1, "one", true);
        a.field(1, "other", true);
    }));
}

}  // namespace
}  // namespace causeway::formats
