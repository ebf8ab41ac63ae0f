image: blog:1
