// Lists the sections that contain every typed word. Words are matched as typed, because most searches are for an option or a message.

/** @typedef {{location: string, title: string, text: string}} Section */

const siteTop = /** @type {HTMLScriptElement} */ (document.currentScript).src;
const searchField = /** @type {HTMLInputElement} */ (document.getElementById("search"));
const resultList = /** @type {HTMLElement} */ (document.getElementById("results"));
const pageText = /** @type {HTMLElement} */ (document.querySelector("article"));
const referencePages = /^(messages|events|changelog|examples\/)/;

/** @type {(section: Section, words: string[]) => number} */
function relevance(section, words) {
  const title = `${section.location} ${section.title}`.toLowerCase();
  const text = section.text.toLowerCase();
  const scores = words.map((word) => (title.includes(word) ? 10 : 0) + Math.min(text.split(word).length - 1, 5));
  if (scores.includes(0)) return 0;
  return scores.reduce((sum, score) => sum + score, 0) / (referencePages.test(section.location) ? 20 : 1);
}

/** @type {(section: Section, word: string) => HTMLElement[]} */
function resultFor(section, word) {
  const link = document.createElement("a");
  link.href = new URL(section.location, siteTop).href;
  link.textContent = `${section.title} (${section.location.replace(/\.html.*/, "")})`;
  link.addEventListener("click", () => {
    searchField.value = "";
    showResults();
  });
  const start = section.text.lastIndexOf(" ", section.text.toLowerCase().indexOf(word) - 60) + 1;
  const excerpt = document.createElement("p");
  excerpt.textContent = `${section.text.slice(start, start + 200)}…`;
  return [link, excerpt];
}

function showResults() {
  const sections = /** @type {{manualSections?: Section[]}} */ (window).manualSections;
  if (!sections) return;
  const words = searchField.value.toLowerCase().split(/\s+/).filter(Boolean);
  const found = sections
    .map((section) => ({ section, score: relevance(section, words) }))
    .filter(({ score }) => score > 0)
    .sort((first, second) => second.score - first.score)
    .slice(0, 30);
  const heading = document.createElement("h1");
  heading.textContent = found.length > 0 ? "Search results" : "No section contains all of these words";
  resultList.replaceChildren(heading, ...found.flatMap(({ section }) => resultFor(section, words[0] ?? "")));
  pageText.hidden = words.length > 0;
  resultList.hidden = words.length === 0;
}

function loadSections() {
  const script = document.createElement("script");
  script.src = new URL("sections.js", siteTop).href;
  script.addEventListener("load", showResults);
  document.head.append(script);
}

searchField.addEventListener("focus", loadSections, { once: true });
searchField.addEventListener("input", showResults);
