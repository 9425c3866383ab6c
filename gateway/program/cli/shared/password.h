// Passwords of devices on the command line: asked for at the terminal, or read from a file or a
// pipe, never an argument. Hashed here: the hub sees the hash alone.
#pragma once

#include <iosfwd>
#include <optional>
#include <string>

namespace causeway::root {

// Hashes with a fresh salt. Takes some tens of milliseconds.
std::string hash_of(const std::string& password);

// Reads the first line, without its line end, of the file, or of standard input for "-". For "" it
// prompts twice at the terminal, or reads standard input if that is no terminal. nullopt: there is
// no password, and stderr says why. `whose` is shown in the prompt.
std::optional<std::string> read_password(const std::string& path, const std::string& whose);

// Effect: writes a hash for each line. False: a line is empty, and stderr says which.
bool hash_lines(std::istream& in, std::ostream& out);

}  // namespace causeway::root
