// Leads from a page's former name to today's page, and keeps the anchor.
location.replace(document.querySelector("a").href + location.hash);
