# The look of the manual's site. scripts/site adds the pages and their navigation, and runs MkDocs.
site_name: Causeway
use_directory_urls: false
theme:
  name: material
  font: false  # The site asks no other host for anything.
  logo: assets/icon.svg
  favicon: assets/icon.svg
  features: [navigation.top, content.code.copy]
extra:
  generator: false
extra_css: [assets/manual.css]
plugins:
  - search: {separator: '[\s\-,()]+'}
markdown_extensions:
  - tables
  - sane_lists
  - pymdownx.superfences
  - toc: {permalink: "#", toc_depth: 3}
