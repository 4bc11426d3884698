// Sends an old address on to its new section. redirects.go says why this is done in the browser.
"use strict";

{
  const { page, moves } = document.currentScript.dataset;
  const table = new Map(Object.entries(JSON.parse(moves)));

  const follow = () => {
    const from = new URLSearchParams(location.search).get("from") ?? page;

    // A section without a line has the same anchor on the new page.
    const target = table.get(from + location.hash) ?? table.get(from)?.replace(/#.*|$/, () => location.hash);
    if (target) location.replace(target);
  };

  follow();
  addEventListener("hashchange", follow);
}
