"""The first page's CSS, for wide and narrow screens, light and dark mode, and print."""

from holdfast.report.timeline.canvas import DARK_COLOURS, LIGHT_COLOURS, TIMELINE_STYLE

VIEWPORT = '<meta name="viewport" content="width=device-width,initial-scale=1">'  # or a phone shows the wide layout
_COLOURS = f"""#first{{{LIGHT_COLOURS}}}
@media screen and (prefers-color-scheme:dark){{#first{{{DARK_COLOURS};color-scheme:dark}}}}"""
# The page overlays Allure's pages, whose CSS resets every element.
_FRAME = """
#first,#to-first{display:none}
#to-first{position:fixed;left:0;bottom:4.5rem;z-index:9;padding:.4rem .8rem;background:#2f6fb5;color:#fff;
border-radius:0 .4rem .4rem 0;font:14px system-ui,sans-serif;text-decoration:none}
html:not(.first) #to-first{display:block}html.first #app{visibility:hidden}
html.first #first{display:block;background:var(--paper);color:var(--ink);font:15px/1.5 system-ui,sans-serif;
--tone:var(--soft);overflow-wrap:anywhere;outline:0}
@media screen{html.first,html.first body{overflow:hidden}
html.first #first{position:fixed;inset:0;z-index:10;overflow:auto}}
#first>div{max-width:82em;margin:0 auto;padding:.7em 1.6em 4em}
#first *{box-sizing:border-box;print-color-adjust:exact}
"""
_TEXT = """
#first :is(h1,h2,h3,b){font-weight:700}#first p{margin:.3em 0}#first a{color:var(--link)}
#first h1{font-size:1.75em;line-height:1.2;margin:.25em 0 .5em}#first h2{font-size:1.25em;margin:1.6em 0 .5em}
#first h3{font-size:1.08em;margin:1.3em 0 .3em}#first ul{list-style:disc;margin:.3em 0;padding-left:1.3em}
#first li{margin:.25em 0}#first small,#first .soft{color:var(--soft);font-size:.87em;font-weight:400}
#first small{display:block}#first nav{display:flex;flex-wrap:wrap;gap:.2em 1.5em}
#first pre{font:.87em/1.45 ui-monospace,monospace;white-space:pre-wrap;background:var(--shade);margin:.3em 0;
padding:.55em .8em;border:1px solid var(--line);border-radius:.35em;user-select:all}
#first code{font:.9em ui-monospace,monospace}
#first .id{display:inline-block;color:var(--soft);font-size:.85em;font-weight:400}
#first .kept{--tone:var(--good)}#first .broken{--tone:var(--bad)}#first .not-known{--tone:var(--open)}
#first :is(.kept-in-part,.skipped,.not-run){--tone:var(--soft)}
#first .mark{color:var(--tone);font-weight:600;white-space:nowrap}#first .mark i{font-style:normal;font-weight:700}
#first .counts{display:flex;flex-wrap:wrap;align-items:baseline;gap:0 1.3em}
#first summary{display:list-item;color:var(--link);cursor:pointer;font-size:.93em}
#first .symbol{color:var(--tone);font-style:normal;font-weight:700}
#first .script{border-top:1px solid var(--line);padding:.4em 0;break-inside:avoid}
#first .script :is(p,li){display:grid;grid-template-columns:10.4em 1fr;margin:0;padding:.12em 0;break-inside:avoid}
#first .script code{color:var(--soft);margin-left:.6em}#first .script a{text-decoration:none}
#first .script ol{columns:23em;list-style:none;margin:.3em 0;padding:.5em .8em;font-size:.9em;background:var(--shade)}
"""
_HEADER = """
#first .top{display:flex;flex-wrap:wrap;justify-content:space-between;align-items:baseline;gap:0 2em;font-size:.87em;
color:var(--soft);border-bottom:1px solid var(--line);padding-bottom:.4em}#first .top b{color:var(--ink)}
#first :is(nav,h3,.passes) a{text-decoration:none}#first :is(a,button):hover{text-decoration:underline}
#first .verdict{display:flex;flex-wrap:wrap;justify-content:space-between;align-items:center;gap:.4em 2em;
margin:1.1em 0}
#first .verdict h1{display:flex;align-items:center;gap:.45em;margin:0}
#first h1>i{flex:none;width:1.8em;font:700 .68em/1.8 system-ui,sans-serif;text-align:center;border-radius:50%;
background:var(--tone);color:var(--paper)}
#first .overview{margin:0 0 1.4em;padding:0;font-size:.93em;line-height:1.35;border-bottom:1px solid var(--line)}
#first .overview li{display:grid;grid-template-columns:1em 2fr 3fr;gap:.2em 1em;margin:0;padding:.55em .6em;
border-top:1px solid var(--line)}#first .overview small{font-size:.93em}
#first button{font:inherit;font-weight:600;color:var(--link);text-align:left;background:none;border:0;padding:0;
cursor:pointer}#first nav button{font-weight:400}#first .copy{display:block;margin-left:auto;font-size:.87em}
#first :is(a,button,summary):focus-visible{outline:2px solid var(--link);outline-offset:2px}
#first .reason{font-size:1.08em;margin:-.3em 0 .8em}
#first .unchecked{margin:.6em 0 1em;padding:.4em .9em;background:var(--shade);border-radius:.35em;font-size:.93em}
"""
_SCENARIOS = """
#first :is(.card,.tile){border:1px solid var(--line);border-radius:.5em;padding:.9em 1.2em;min-width:0}
#first .card{display:grid;grid-template:"head head" auto "steps facts" auto "chart facts" 1fr "foot foot" auto/1fr 1fr;
column-gap:2em;margin:1em 0;border-left:4px solid var(--tone);scroll-margin:1em}
#first .card>*{min-width:0}#first .card header{grid-area:head;margin-bottom:.7em}#first .scenario{grid-area:steps}
#first .card>figure{grid-area:chart}#first .card footer{grid-area:foot}#first .card:has(.scenario:empty){display:block}
#first .card header p{display:flex;flex-wrap:wrap;gap:0 1em;color:var(--soft);font-size:.87em;margin:0}
#first :is(.card,.tile,.passes) h3{margin:0;line-height:1.35}#first :is(.tile,.passes) h3{font-size:1em}
#first .card dl{grid-area:facts;display:grid;grid-template-columns:5.6em 1fr;gap:.55em .8em;margin:0;font-size:.93em;
line-height:1.4;align-items:baseline;align-content:start}
#first .card dt{color:var(--soft)}#first dd{margin:0;min-width:0}#first dd p{margin:0}
#first dd :is(*+p,small){margin-top:.25em}#first dd small{font-size:.93em}
#first .steps{margin:0;padding:.3em 0;background:var(--shade);border-radius:.35em;font-size:.9em;line-height:1.4}
#first .steps li{display:grid;grid-template-columns:1em 1fr auto;gap:.5em;margin:0;padding:.22em .7em}
#first .steps em{color:var(--tone);font-style:normal}#first .steps .skipped{color:var(--soft)}
#first .steps :is(.broken,.not-known){background:color-mix(in srgb,var(--tone) 14%,var(--paper));font-weight:600}
#first figure{margin:.9em 0 0}#first figure>:is(svg,img){display:block;width:100%}
#first figcaption ul{list-style:none;padding:0;color:var(--soft);font-size:.8em}#first figcaption li{margin:0}
#first .tiles{display:grid;grid-template-columns:repeat(auto-fit,minmax(30em,1fr));gap:1em;margin-bottom:1.5em}
#first .tile>p{font-size:.93em}#first :is(.tile h3,.passes li){display:grid;grid-template-columns:1.4em 1fr}
#first .passes{font-size:.93em;padding-bottom:.9em}#first .passes li{break-inside:avoid;margin:0;padding:.12em 0}
#first .passes ul{columns:28em;column-gap:2.5em;padding:0}#first .passes a{color:inherit}
"""
_TABLES = """
#first table{border-collapse:collapse;width:100%;table-layout:fixed;margin:.4em 0 1.2em;font-size:.93em}
#first :is(th,td){text-align:left;vertical-align:top;font-weight:400;padding:.5em 1.2em .5em 0;
border-top:1px solid var(--line)}
#first thead th{color:var(--soft);font-size:.9em;font-weight:600;border:0;vertical-align:bottom}
#first .matrix+.matrix{margin-top:2.2em}
#first .matrix thead th+th{width:11%;font-size:.82em;line-height:1.3;color:var(--ink);font-weight:400}
#first .matrix :is(td,thead th+th){text-align:center;padding:.5em .25em;border-left:1px solid var(--line)}
#first .matrix td{vertical-align:middle;font-size:.9em}#first .matrix a{text-decoration:none}
#first .matrix td .mark i{display:block;font-size:1.35em;line-height:1.1}
#first .matrix td:has(.kept){background:color-mix(in srgb,var(--good) 9%,transparent)}
#first .matrix td:has(.broken){background:color-mix(in srgb,var(--bad) 14%,transparent)}
#first .matrix td:has(.not-known){background:color-mix(in srgb,var(--open) 14%,transparent)}
#first .matrix tbody th{vertical-align:middle}#first table p{margin:0 0 .3em}
#first .costs thead th:first-child{width:29%}#first .costs thead th:nth-child(3){width:19%}
#first .costs thead th:nth-child(4){width:15%}#first .costs tr:has(th:empty)>*{border:0;padding-top:0}
#first .costs .mark{margin-left:.4em}
#first .bar{position:relative;height:.65em;margin:.35em 0;background:color-mix(in srgb,var(--line) 55%,transparent)}
#first .bar>*{position:absolute;inset:0 auto 0 0;min-width:2px;background:var(--tone)}#first .most{opacity:.35}
#first .bar u{inset:-.25em auto;margin-left:-1px;background:var(--ink)}
#first .trend{display:block;margin-bottom:.2em;overflow:visible}#first .trend rect{fill:var(--tone)}
#first .trend path{stroke:var(--ink);stroke-width:1.2}
#first .promises thead th:nth-child(2){width:26%}#first .promises thead th:nth-child(3){width:17%}
#first .skips thead th+th{width:45%}#first .facts thead{display:none}#first .facts th{width:16em;color:var(--soft)}
#first .watch thead th:first-child{width:28%}#first .watch thead th:nth-child(2){width:11%}
#first .runs .counts{margin:0}
#first .numbers :is(td,thead th+th){text-align:right}#first .numbers thead th:first-child{width:28%}
"""
_NARROW_SCREEN = """
@media screen and (max-width:50rem){#first>div{padding:1.2em 1em 3em}#first h1{font-size:1.4em}
#first .card{display:block;padding:.8em}#first .card dl{grid-template-columns:1fr;gap:0;margin-top:.8em}
#first .card dd{margin-bottom:.5em}#first .tiles{grid-template-columns:1fr}#first .tile{padding:.8em}
#first .overview li{grid-template-columns:1em 1fr}#first .overview div+div{grid-column:2}
#first table :is(tbody,tr,th,td),#first table{display:block}#first table :is(thead,td:empty,th:empty){display:none}
#first table tr{border-top:1px solid var(--line);padding:.6em 0}#first .costs tr:has(th:empty){border:0;padding-top:0}
#first table[class] tbody :is(th,td){border:0;padding:.15em 0;text-align:left;width:auto}
#first table:not(.skips) tbody th{font-weight:600}
#first table td[data-head]{display:grid;grid-template-columns:3.5em 1fr;gap:.8em;align-items:baseline}
#first :is(.costs,.watch,.runs) td[data-head]{grid-template-columns:8.5em 1fr}
#first td[data-head]::before{content:attr(data-head);color:var(--soft);font-size:.9em}
#first table:is(.matrix,.numbers) td[data-head]{grid-template-columns:1fr auto}
#first table.matrix tbody td{padding:.3em .5em;margin-top:2px;font-size:1em}#first .matrix td::before{color:inherit}
#first .matrix td .mark i{display:inline;font-size:1em}
#first table:is(.facts,.costs) td:nth-child(2){display:block}
#first :is(.facts,.costs) td:nth-child(2)::before{content:none}
#first table td:has(.trend){align-items:start}}
"""
_PRINT = """
@page{margin:15mm 12mm;@bottom-right{content:"Page " counter(page) " of " counter(pages);font:8pt sans-serif;
color:#5b6470}}
@media print{html.first,html.first body{height:auto;min-height:0;overflow:visible;background:#fff;color-scheme:light}
html.first body>:not(#first),html.first #first :is(nav,.copy){display:none}html.first #first{font-size:8.5pt}
#first>div{max-width:none;padding:0}#first a{color:inherit;text-decoration:none}
#first :is(tr,.card,.tile,.matrix,section:last-child){break-inside:avoid}#first :is(h2,h3,h2+p,thead){break-after:avoid}
#first .costs tr:has(th:empty){break-before:avoid}#first .matrix thead th+th{font-size:.78em}}
"""
STYLE = _COLOURS + _FRAME + _TEXT + _HEADER + _SCENARIOS + TIMELINE_STYLE + _TABLES + _NARROW_SCREEN + _PRINT
