// Dark or light: as the system has it, until the person chooses.
import { Store } from "../store";

const KEY = "causeway-theme";
const system = matchMedia("(prefers-color-scheme: dark)");
const ofSystem = () => (system.matches ? "dark" : "light");

export const theme = new Store("");

/** A browser may forbid it. */
function storage(): Storage | undefined {
  try {
    return localStorage;
  } catch {
    return undefined;
  }
}

function show(name = storage()?.getItem(KEY) ?? ofSystem()): void {
  document.documentElement.dataset.theme = name;
  theme.set(name);
}

export function switchTheme(): void {
  show(theme.value === "dark" ? "light" : "dark");
  if (theme.value === ofSystem()) storage()?.removeItem(KEY);
  else storage()?.setItem(KEY, theme.value);
}

system.addEventListener("change", () => show());
show();
