// Starts the page.
import { render } from "preact";
import { resumeSession } from "./api/client";
import { App } from "./App";
import { Boundary } from "./ui/Boundary";
import { restoreTheme } from "./ui/theme";

restoreTheme();
render(
  <Boundary what="The page">
    <App />
  </Boundary>,
  document.getElementById("console") ?? document.body,
);
void resumeSession();

// A new URL that is pasted into an open tab differs only in its fragment, so the browser does not load the page again.
addEventListener("hashchange", () => {
  if (location.hash.startsWith("#token=")) {
    void resumeSession();
  }
});
