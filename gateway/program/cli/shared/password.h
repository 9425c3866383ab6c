// Passwords of devices on the command line: asked for at the terminal, or read from a file or a
// pipe, never an argument. Hashed here: the hub sees the hash alone.
#pragma once

#include <iosfwd>
#include <optional>
#include <string>

namespace causeway::root {

// With a salt of its own. Takes some tens of milliseconds.
std::string hash_of(const std::string& password);

// The first line, without its end, of the file, or of standard input for "-"; for "" it is asked
// for at the terminal, twice, or read from standard input where that is none. nullopt: there is
// none, and stderr says why. `whose`: for the question.
std::optional<std::string> read_password(const std::string& path, const std::string& whose);

// Effect: a hash for each line. False, and stderr says which: one is empty.
bool hash_lines(std::istream& in, std::ostream& out);

}  // namespace causeway::root
