// How the keys of the section `cluster` must fit together. Only config.cc includes it.
#pragma once

#include <string>

#include "gateway/program/config/config_section.h"

namespace causeway::root {

// Effect: `section` has the first fault of what was read from it.
void check_cluster(Section& section, const node::NodeOptions& out, const certs::PeerTlsConfig& tls);

// Effect: settles whether this node is a founder, and which, or joins. Returns the fault, or an
// empty string.
std::string find_self(node::NodeOptions& own);

}  // namespace causeway::root
