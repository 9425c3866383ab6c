// A device's MQTT request for blocks of a file, and its answers (docs/devices/firmware.md). The
// hub's own topics begin with PRODUCT/DEVICE/$files/COMMAND/, and those of AWS's file streams with
// $aws/things/DEVICE/streams/COMMAND/. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <tl/expected.hpp>

#include "core/shadow/topics.h"
#include "gateway/devices/dialect/spoken.h"
#include "gateway/devices/downloads/refusal.h"
#include "gateway/files/store/reader.h"

namespace causeway::downloads {

inline constexpr std::uint32_t kMqttBlockBytesMax = 128U << 10U;

struct BlockRequest {
    enum class Format : std::uint8_t { kOwn, kAwsJson, kAwsCbor };
    Format format = Format::kOwn;
    std::string device;              // the device's key
    std::string command;             // the id of its command, or the name of its job
    std::string topics;              // the start of the answers' topics, with a slash at its end
    std::optional<Refusal> refusal;  // if it is malformed, which may leave the rest unread

    bool wants_description = false;
    std::optional<std::string> token;  // comes back in AWS's answers
    std::uint64_t offset = 0;          // of the first block, in bytes
    std::uint32_t block_bytes = 1'024;
    std::uint32_t count = 1;  // the most blocks that are wanted
    std::string bitmap;       // has a bit for each wanted block from `offset` on; empty: all
};

// Whether the topic or filter is one of downloads, when a device of `product` uses it.
[[nodiscard]] bool is_block_topic(std::string_view product, std::string_view topic,
                                  const shadow::FeaturesOf& features_of);
// Precondition: is_block_topic().
[[nodiscard]] BlockRequest read_block_request(std::string_view product, std::string_view topic,
                                              std::string_view payload);
// Returns where each wanted block begins, the last one first. There is at least one.
[[nodiscard]] tl::expected<std::vector<std::uint64_t>, Refusal> offsets_of(
    const BlockRequest& request, std::uint64_t file_size);

[[nodiscard]] dialect::Spoken block_answer(const BlockRequest& request, std::uint64_t offset,
                                           std::string bytes);
[[nodiscard]] dialect::Spoken description_answer(const BlockRequest& request,
                                                 const files::File& file);
[[nodiscard]] dialect::Spoken refusal_answer(const BlockRequest& request, const Refusal& refusal);

}  // namespace causeway::downloads
