#pragma once

#include "messages/further_fields.hpp"

/// How a retry treats the children that it resumes.
namespace overwatch {

/// Of a retry with `retry_mode::force`: the children that it resumes keep their stale steps too.
inline constexpr further_field<bool> forced_retry{59};

/// Of a strict task that may call children of its earlier runs, which it finds by name. True: it was held because of
/// one whose work stands, and was then forced; or it is such a child.
inline constexpr further_field<bool> strict_retry{160};

/// Only beside `earlier_children`, for a child that is found by name: the `strict_retry` of its parent.
inline constexpr further_field<bool> strict_parent{161};

/// Of a strict task whose map tried to replace a child that may have had an effect. True: it was held for that, and was
/// then forced. This choice can repeat effects, so forcing another hold does not imply it, and no child inherits it.
inline constexpr further_field<bool> may_drop_children{162};

} // namespace overwatch
