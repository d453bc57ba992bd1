# The manual as a site. It is opened from the disk or through the web console, often without a route to the Internet. MkDocs's own
# themes load scripts from other hosts, and their search needs a web server, so the site has a small theme of its own.
site_name: clusterd
docs_dir: ../../docs
use_directory_urls: false
theme:
  name: null
  custom_dir: theme
  search_index_only: true
markdown_extensions:
  - sane_lists
hooks:
  - hooks.py
