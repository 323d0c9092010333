#pragma once

#include <string_view>

/// The style sheet and the script of the status page. They are served below `/status`, apart from the web UI, so that
/// a proxy can expose the status page alone.
namespace overwatch::http {

inline constexpr std::string_view status_style = R"css(
:root { color-scheme: light dark; --page: #f6f8fa; --card: #fff; --line: #d0d7de; --text: #1f2328; --muted: #59636e;
  --green: #1a7f37; --blue: #0969da; --amber: #9a6700; --red: #cf222e; }
@media (prefers-color-scheme: dark) {
  :root { --page: #0d1117; --card: #161b22; --line: #3d444d; --text: #e6edf3; --muted: #9ea7b3;
    --green: #3fb950; --blue: #58a6ff; --amber: #d29922; --red: #ff7b72; }
}
body { margin: 0; background: var(--page); color: var(--text); font: 16px/1.5 system-ui, sans-serif; }
main { max-width: 760px; margin: 0 auto; padding: 24px 16px 48px; overflow-wrap: anywhere; }
h1 { margin: 0 0 16px; font-size: 26px; }
h2 { margin: 28px 0 8px; font-size: 18px; }
h3 { margin: 0; font-size: 16px; }
p { margin: 4px 0 0; color: var(--muted); font-size: 14px; }
ul, strong { margin: 0; padding: 0; border: 1px solid var(--line); border-radius: 8px; background: var(--card); }
strong { display: block; padding: 16px; border-color: currentColor; border-left-width: 8px; font-size: 20px; }
li { padding: 14px 16px; list-style: none; }
li + li { border-top: 1px solid var(--line); }
li > div { display: flex; justify-content: space-between; gap: 16px; }
header { display: flex; align-items: baseline; justify-content: space-between; gap: 16px; }
li span, header span { flex: none; font-weight: 600; }
li > .bars { gap: 3px; margin-top: 8px; }
i { flex: 1; height: 32px; border-radius: 2px; background: currentColor; }
.operational { color: var(--green); }
.maintenance { color: var(--blue); }
.unknown { color: var(--muted); }
.degraded { color: var(--amber); }
.outage { color: var(--red); }
i.unknown { color: var(--line); }
)css";

inline constexpr std::string_view status_script = R"js("use strict";
const refreshMs = 15000;
const timeoutMs = 10000;
let receivedAt = Date.now();

function showLocalTimes() {
  const format = { year: "numeric", month: "short", day: "numeric", hour: "2-digit", minute: "2-digit", timeZoneName: "short" };
  for (const x of document.querySelectorAll("time")) x.textContent = new Date(x.dateTime).toLocaleString([], format);
}

function showUnknown() {
  for (const x of document.querySelectorAll(".state")) {
    x.className = "state unknown";
    x.textContent = x.tagName === "STRONG" ? "Status unknown" : "Unknown";
  }
}

async function refresh() {
  // Timers do not run while a device sleeps, so the page may be much older than one interval.
  if (Date.now() - receivedAt > 2 * refreshMs) showUnknown();
  try {
    const response = await fetch(location.pathname, { cache: "no-store", signal: AbortSignal.timeout(timeoutMs) });
    if (!response.ok) return showUnknown();
    const main = new DOMParser().parseFromString(await response.text(), "text/html").querySelector("main:has(.state)");
    if (main === null) return showUnknown();
    document.querySelector("main").replaceWith(main);
    receivedAt = Date.now();
    showLocalTimes();
  } catch {
    showUnknown();
  }
}

showLocalTimes();
setInterval(refresh, refreshMs);
document.addEventListener("visibilitychange", () => document.hidden || refresh());
)js";

} // namespace overwatch::http
