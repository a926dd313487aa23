# SPDX-License-Identifier: MIT
# Manual pages and shell completion, generated from the program and the headers. Whole folders are installed.
python3 = import('python').find_installation('python3')
man_modules = files('mdoc.py')
man_dir = get_option('mandir')
man_commands = custom_target('man_commands',
  output: ['man1', 'man5'],
  command: [python3, '-B', files('commands.py'), meson.project_version(), '@OUTPUT0@', '@OUTPUT1@', weft_binary],
  depend_files: man_modules,
  build_by_default: installable,
  install: installable,
  install_dir: man_dir,
  install_tag: ['program', 'program'])
man_api = custom_target('man_api',
  input: public_headers,
  output: 'man3',
  command: [python3, '-B', files('api.py'), meson.project_version(), '@OUTPUT@',
    files('../../../docs/examples/two_writers.c'), '@INPUT@'],
  depend_files: man_modules,
  build_by_default: installable,
  install: installable,
  install_dir: man_dir)
completion = custom_target('completion',
  output: 'weft',
  command: [python3, '-B', files('completion.py'), '@OUTPUT@', weft_binary],
  depend_files: files('commands.py'),
  build_by_default: installable,
  install: installable,
  install_dir: get_option('datadir') / 'bash-completion/completions',
  install_tag: 'program')
