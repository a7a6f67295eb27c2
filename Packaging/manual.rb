# SPDX-License-Identifier: Apache-2.0
#
# Makes Asciidoctor's manual pages follow man-pages(7). Asciidoctor itself writes `code` in a font that a terminal does
# not have, and draws a box and an empty line around each cell of a table.

# A link such as "a probe" leads nowhere in a terminal, so this adds the name of its page, unless the sentence has it
# already. Links that are code, such as a key or a command, stay as they are, because their page is obvious.
class PageNames < Asciidoctor::Extensions::Preprocessor
  LINK = /xref:(?<file>[^\s#\[]+)\.adoc[^\[]*\[(?<text>[^\]]*)\]/

  def process(document, reader)
    lines = reader.source_lines.map do |sentence|
      # The target of a link to a guide contains the guide's name too, but the reader does not see it.
      visible = sentence.gsub(LINK, '\k<text>')
      sentence.gsub(LINK) do |link|
        file, text = Regexp.last_match.captures
        page = name_of(file)
        text.start_with?('`') || visible.include?(page) ? link : "#{link} (see xref:#{file}.adoc[#{page}])"
      end
    end
    Asciidoctor::PreprocessorReader.new(document, lines, reader.cursor)
  end

  private

  def name_of(file) = file.start_with?('../') ? "#{file.delete_prefix('../')}.adoc" : file.sub(/\.(\d)\z/, '(\1)')
end

Asciidoctor::Extensions.register { preprocessor PageNames }

class ManualPage < Asciidoctor::Converter.for('manpage')
  register_for 'manpage'

  # The columns that a table has on a terminal of 80, and the space between two cells.
  WIDTH = 70
  GAP = 3

  def convert_document(node)
    super
      .gsub('\(cq') { '\*(Aq' } # A search for "leader's" must find it.
      .sub(/^\.if \\n\[\.g\] .*?^\.\\}\n/m, '') # mandoc refuses to load www.tmac.
      .gsub(/^(\.S[HS] .*\n)\.sp\n/, '\1') # mandoc warns of an empty line after a heading,
      .gsub(/^\.fi\n\.br$/, '.fi') # and of a line break after the synopsis.
  end

  # Paths are italic, other code is bold.
  def convert_inline_quoted(node)
    return super unless node.type == :monospaced

    in_font(node.text.start_with?('/') ? 'I' : 'B', node.text)
  end

  # A terminal has no links. So the name of a page or a command is bold, and that of a section italic.
  # A guide is named by the path where it is installed.
  def convert_inline_anchor(node)
    return super unless node.type == :xref
    if node.text&.start_with?('docs/')
      return in_font('I', "/usr/share/doc/electd/#{node.text.sub('.adoc', '.html')}")
    end

    _, name, section = *super.match(/\A(.*?)(\(\d\))?\z/m)
    "#{in_font(name.match?(/\A[a-z]/) ? 'B' : 'I', name)}#{section}"
  end

  # Only the widest column is wrapped, and only if the table is too wide.
  def convert_table(node)
    rows = node.rows.head + node.rows.body
    widths = rows.transpose.map { |column| column.map { |cell| cell.text.gsub(/<[^>]*>/, '').size }.max }
    wrapped = widths.index(widths.max) if widths.sum + GAP * (widths.size - 1) > WIDTH
    formats = widths.each_index.map { |column| column == wrapped ? 'lx' : 'l' }
    lines = rows.map do |row|
      row.each_with_index.map do |cell, column|
        text = manify(node.rows.head.include?(row) ? in_font('B', cell.text) : cell.text)
        column == wrapped ? "T{\n#{text}\nT}" : "\\&#{text}"
      end.join("\t")
    end
    # Without nokeep, tbl warns of each row that the end of a printed page would divide.
    ['.sp', '.TS', 'nokeep;', "#{formats.join ' '}.", *lines, '.TE'].join("\n")
  end

  private

  # roff remembers only one earlier font, so a font inside this one cannot return with \fP.
  def in_font(font, text) = "<#{ESC_BS}f#{font}>#{text.gsub("#{ESC_BS}fP", "#{ESC_BS}f#{font}")}</#{ESC_BS}fR>"
end
