// Dark or light: as the system has it, until the person chooses.
import { Store } from "../store";
import { storage } from "./storage";

const KEY = "causeway-theme";
const system = matchMedia("(prefers-color-scheme: dark)");
const ofSystem = () => (system.matches ? "dark" : "light");

export const theme = new Store("");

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
