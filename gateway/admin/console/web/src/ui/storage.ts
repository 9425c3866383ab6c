/** Where the browser keeps a person's choices. It may forbid that. */
export function storage(): Storage | undefined {
  try {
    return localStorage;
  } catch {
    return undefined;
  }
}
