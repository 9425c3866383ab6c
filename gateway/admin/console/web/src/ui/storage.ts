/** Where the browser keeps a person's choices, or with "session" what ends with the tab. It may forbid that. */
export function storage(kind: "local" | "session" = "local"): Storage | undefined {
  try {
    return kind === "local" ? localStorage : sessionStorage;
  } catch {
    return undefined;
  }
}
