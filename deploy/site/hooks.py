"""Adapts the manual, which is written in GitHub's Markdown, to MkDocs, and makes the site work from a file: URL."""

import json
import os
import posixpath
import re
import shutil
import zipfile
from pathlib import Path

from mkdocs.exceptions import PluginError


def on_nav(nav, files, **_):
    """Fails the build if a page is missing from the sidebar."""
    missing = [file.src_uri for file in files.documentation_pages() if file.page not in nav.pages]
    if missing:
        raise PluginError(f"add these pages to nav in mkdocs.yml: {', '.join(missing)}")


def on_page_markdown(markdown, page, **_):
    """Rewrites what MkDocs would render differently from GitHub."""
    directory = posixpath.dirname(page.file.src_uri)
    if directory == "development":
        page.meta["search"] = {"boost": 0.1}

    def unlink_source_file(link):
        is_outside = posixpath.normpath(posixpath.join(directory, link[2])).startswith("..")
        return link[1] if is_outside else link[0]

    markdown = re.sub(r"\[([^\[\]]*)\]\((\.\.[^)]*)\)", unlink_source_file, markdown)
    # Python-Markdown continues a numbered item only if the text is indented by four spaces.
    markdown = re.sub(r"(?m)^\d\. .*\n(?:\n|   .*\n)+", lambda item: item[0].replace("\n   ", "\n    ").rstrip() + "\n\n", markdown)
    return re.sub(r"(?m)^( *)> \*\*Warning:\*\*(.*(?:\n\1>.*)*)", admonition, markdown)


def admonition(quotation):
    """Converts a warning, which the pages write as a quotation so that any Markdown viewer shows it."""
    indent, text = quotation.groups()
    return f"{indent}!!! warning\n\n{indent}   " + text.replace(f"\n{indent}>", f"\n{indent}   ")


def on_post_page(html, page, **_):
    """Loads the search data before the theme's script, and Mermaid only on pages that have a diagram."""
    root = "../" * page.url.count("/")
    scripts = f'<script src="{root}search/offline.js"></script>'
    if 'class="diagram"' in html:
        scripts += f'<script src="{root}assets/mermaid.min.js"></script>'
        scripts += '<script>mermaid.run({querySelector: ".diagram"})</script>'
    html, count = re.subn(r'(?=<script src="[^"]*/javascripts/bundle\.)', scripts, html)
    if count != 1:
        raise PluginError(f"expected one script of the Material theme in {page.url}, found {count}")
    return html


def on_post_build(config, **_):
    """Adds the styles, Mermaid, and a script with the search index and its worker, which a browser cannot fetch from files."""
    site = Path(config["site_dir"])
    shutil.copy(Path(__file__).with_name("manual.css"), site / "assets")
    with zipfile.ZipFile(os.environ["MERMAID_JAR"]) as jar:
        (version,) = zipfile.Path(jar, "META-INF/resources/webjars/mermaid/").iterdir()
        (site / "assets/mermaid.min.js").write_bytes((version / "dist/mermaid.min.js").read_bytes())
        (site / "assets/mermaid.LICENSE").write_bytes((version / "LICENSE").read_bytes())

    index = (site / "search/search_index.json").read_text("utf-8")
    (worker,) = site.glob("assets/javascripts/workers/search*.js")
    # Version 8 of the theme reads __search, and version 9 reads __index after it has loaded search_index.js.
    (site / "search/search_index.js").write_text("// The index is in offline.js.\n")
    (site / "search/offline.js").write_text(
        f"""var __index = {index};
var __search = {{index: Promise.resolve(__index)}};
window.Worker = class extends Worker {{
  constructor() {{
    super(URL.createObjectURL(new Blob([{json.dumps(worker.read_text("utf-8"))}])));
  }}
  // The theme treats each word of a query as a prefix, so an article would match "agent" and "and".
  postMessage({{type, data}}) {{
    super.postMessage({{type, data: typeof data === "string" ? data.replace(/(^| )(an?|the)[*]? /gi, "$1") : data}});
  }}
}};
""",
        "utf-8",
    )
