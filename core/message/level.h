// Format levels (docs/formats/levels.md). Replicas stay the same only if all of them apply an entry
// in the same way, whichever version of the program each runs. So whatever a version does or writes
// differently belongs to a level, and the level is in the log: what was logged before it rose is
// replayed as it was first applied.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace causeway {

// The lowest level at which a hub serves and links. Only apply and the codecs see a lower one, in
// the data of earlier releases.
inline constexpr std::uint32_t kLevelServedMin = 21;

// From this level on a session belongs to the identity that made it, a device's will and commands
// end with the device, and a product may bind client ids to its devices.
inline constexpr std::uint32_t kLevelOfProvenNames = 22;
// From this level on all kinds of backlog share the disk, and what is stored once counts once.
inline constexpr std::uint32_t kLevelOfOnePool = 22;
// From this level on an unread message ends by age only where somebody wrote that age.
inline constexpr std::uint32_t kLevelOfWrittenAges = 22;
// From this level on a set keeps the date apart from the age of things.
inline constexpr std::uint32_t kLevelOfTwoTimes = 22;
// From this level on late and rejected messages are parked, a redrive counts what its rules made
// and keeps the ids of deliveries, and an edit of a rule divides its open windows.
inline constexpr std::uint32_t kLevelOfKeptFailures = 22;
// From this level on rules have JSON Schemas, and may reject a publish.
inline constexpr std::uint32_t kLevelOfValidation = 22;
// From this level on the hub issues and revokes devices' certificates.
inline constexpr std::uint32_t kLevelOfEnrolment = 22;
// The highest level that this program knows. It also applies entries at every lower level.
inline constexpr std::uint32_t kLevel = 22;

// Returns the refusal of a feature whose level is not in force yet, with the remedy.
[[nodiscard]] std::string needs_level(std::string_view feature);
// Like needs_level(), for a feature that a rule uses.
[[nodiscard]] std::string awaits_upgrade(std::string_view what);

}  // namespace causeway
