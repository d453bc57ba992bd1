// The page follows the system's light or dark setting until the user chooses the other one.

const THEME_KEY = "clusterd-theme";

export function restoreTheme(): void {
  document.documentElement.dataset.theme = localStorage.getItem(THEME_KEY) ?? "system";
}

export function switchTheme(): void {
  if (document.documentElement.dataset.theme === "system") {
    localStorage.setItem(THEME_KEY, matchMedia("(prefers-color-scheme: dark)").matches ? "light" : "dark");
  } else {
    localStorage.removeItem(THEME_KEY);
  }
  restoreTheme();
}
