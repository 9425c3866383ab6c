// The functions of CloudFormation's templates, such as Fn::Sub. Internal to rules/convert.
#pragma once

#include "rules/convert/blocks.h"
#include "rules/convert/notes.h"

namespace causeway::rules {

// {"Ref": …} or {"Fn::…": …}
[[nodiscard]] bool is_intrinsic(const Block& block);

// Effect: each call in `block` becomes a text. A parameter of `document` has its default, with a
// note. What only a deployment knows is marked with kUnresolved.
void resolve_intrinsics(Block& block, const Block& document, Notes& notes);

}  // namespace causeway::rules
